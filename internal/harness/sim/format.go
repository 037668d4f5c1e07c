package sim

import (
	"strings"

	"github.com/alicebob/miniredis/v2/proto"

	"example.com/redislock/internal/harness/resp"
)

// formatCommand returns the Text of a Command event. It omits the key, SET's value and HDEL's
// field. An EVAL whose script starts with a comment such as "-- release:" becomes just "release".
func (w *World) formatCommand(client string, args []string) string {
	labelled := make([]string, len(args))
	for i, arg := range args {
		labelled[i] = w.tokens.replace(client, arg) // Omitted arguments can introduce tokens too.
	}
	name := resp.Name(args)
	namedScript := name != strings.ToUpper(args[0])
	if namedScript || len(args) < 3 {
		return name
	}
	rest := labelled[2:]
	if name == "SET" || name == "SETNX" || name == "HDEL" {
		rest = labelled[3:]
	}
	return strings.Join(append([]string{name}, rest...), " ")
}

// formatReply turns a RESP reply into the Reply of a Command event.
func formatReply(reply string) string {
	switch reply {
	case proto.Nil, proto.NilResp3, proto.NilList:
		return "nil"
	}
	if text, err := proto.ReadString(reply); err == nil {
		return text
	}
	items, err := proto.ReadArray(reply)
	if err != nil { // a status, error or integer, after its type byte
		return strings.TrimSpace(reply[1:])
	}
	for i, item := range items {
		items[i] = formatReply(item)
	}
	return "[" + strings.Join(items, ", ") + "]"
}
