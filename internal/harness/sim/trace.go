package sim

// This file traces scripts for Client.OnScript. All of it requires the world's mutex.

import (
	"bufio"
	"fmt"
	"strconv"
	"strings"

	"github.com/alicebob/miniredis/v2/proto"
	"github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9"
)

// Trace describes one request to run a script.
type Trace struct {
	Hash      string // identifies the script, whether it was sent with EVAL or EVALSHA
	Text      string // its arguments, commands and result
	CacheMiss bool   // the reply was NOSCRIPT, so the script did not run
}

const maxTracedCommands = 12

// traceScript records the commands of the script in r, and passes them on to the next hook. Call
// finish with the script's reply.
func (n *Node) traceScript(r *request, next server.Hook) (finish func(reply string)) {
	lines := scriptArguments(r.args)
	commands := 0
	srv := n.server.Server()
	var recorder *server.Peer
	// miniredis dispatches each redis.call with a new peer. A hook does not see replies, so this one
	// runs the command itself, and passes the reply on.
	srv.SetPreHook(func(peer *server.Peer, name string, args ...string) (handled bool) {
		if peer == r.conn.peer || peer == recorder {
			return next(peer, name, args...)
		}
		commands++
		if commands > maxTracedCommands {
			return next(peer, name, args...)
		}
		var reply strings.Builder
		recorder = server.NewPeer(bufio.NewWriter(&reply))
		recorder.Ctx = peer.Ctx
		command := append([]string{name}, args...)
		srv.Dispatch(recorder, command)
		recorder.Flush()
		peer.WriteRaw(reply.String())
		lines = append(lines, commandLine(command, reply.String()))
		return true
	})
	return func(reply string) {
		if commands > maxTracedCommands {
			lines = append(lines, fmt.Sprintf("… and %d more", commands-maxTracedCommands))
		}
		lost := r.loseReply || r.conn.err != nil
		lines = append(lines, scriptResult(reply, lost))
		r.client.OnScript(Trace{
			Hash:      scriptHash(r.args),
			Text:      n.world.tokens.bracket(r.client.name, strings.Join(lines, "\n")),
			CacheMiss: strings.HasPrefix(reply, "-NOSCRIPT"),
		})
	}
}

func scriptHash(eval []string) string {
	if len(eval) < 2 {
		return ""
	}
	if strings.HasPrefix(strings.ToUpper(eval[0]), "EVALSHA") {
		return eval[1]
	}
	return redis.NewScript(eval[1]).Hash()
}

// scriptArguments returns the lines for KEYS and ARGV, or none if the EVAL is malformed.
func scriptArguments(eval []string) []string {
	if len(eval) < 3 {
		return nil
	}
	args := eval[3:]
	numKeys, err := strconv.Atoi(eval[2])
	if err != nil || numKeys < 0 || numKeys > len(args) {
		return nil
	}
	return []string{
		"KEYS = " + luaValue(proto.Strings(args[:numKeys]...)),
		"ARGV = " + luaValue(proto.Strings(args[numKeys:]...)),
	}
}

// commandLine formats a command and its reply. It quotes only the arguments that need it.
func commandLine(command []string, reply string) string {
	var words []string
	for _, arg := range command {
		if quoted := strconv.Quote(arg); arg == "" || strings.ContainsAny(quoted, ` \`) {
			arg = quoted
		}
		words = append(words, arg)
	}
	words = append(words, "→", luaValue(reply))
	if strings.HasPrefix(reply, "*") && reply != proto.NilList {
		words = append(words, "(a list)") // HGETALL's reply is easily mistaken for a map.
	}
	return strings.Join(words, " ")
}

// scriptResult says how a script ended, and what value the Go code receives, if any.
func scriptResult(reply string, lost bool) string {
	inLua, inGo := luaValue(reply), goValue(reply)
	switch {
	case reply == proto.Inline("QUEUED"):
		return "(not traced, because it is in a transaction)"
	case strings.HasPrefix(reply, "-"):
		return "fails: " + formatReply(reply)
	case reply == proto.Nil, reply == proto.NilResp3:
		inLua = "nil, false or nothing" // Redis sends the same reply for all three.
		inGo = "the error redis.Nil"
	}
	if lost {
		return "returns " + inLua + ", but the reply is lost"
	}
	return "returns " + inLua + "\nin Go, Result() gives " + inGo
}

// luaValue formats a RESP reply as the Lua value that Redis converts it to.
func luaValue(reply string) string {
	switch {
	case reply == proto.Nil, reply == proto.NilResp3, reply == proto.NilList:
		return "false"
	case strings.HasPrefix(reply, ":"):
		return formatReply(reply)
	case strings.HasPrefix(reply, "$"):
		return strconv.Quote(formatReply(reply))
	case strings.HasPrefix(reply, "+"):
		return fmt.Sprintf("{ok = %q}", formatReply(reply))
	case strings.HasPrefix(reply, "-"):
		return fmt.Sprintf("{err = %q}", formatReply(reply))
	}
	items, _ := proto.ReadArray(reply) // RESP2 has no other type.
	for i, item := range items {
		items[i] = luaValue(item)
	}
	return "{" + strings.Join(items, ", ") + "}"
}

// goValue formats a script's reply as the Go value that go-redis converts it to.
func goValue(reply string) string {
	switch {
	case reply == proto.Nil, reply == proto.NilResp3:
		return "nil"
	case strings.HasPrefix(reply, ":"):
		return "int64(" + formatReply(reply) + ")"
	case strings.HasPrefix(reply, "$"), strings.HasPrefix(reply, "+"):
		return strconv.Quote(formatReply(reply))
	case strings.HasPrefix(reply, "-"):
		return fmt.Sprintf("<error %q>", formatReply(reply))
	}
	items, _ := proto.ReadArray(reply) // miniredis returns no other type from a script.
	for i, item := range items {
		items[i] = goValue(item)
	}
	return "[]any{" + strings.Join(items, ", ") + "}"
}
