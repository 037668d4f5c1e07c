package sim

import (
	"regexp"

	"github.com/alicebob/miniredis/v2/proto"
)

// scriptError matches miniredis's reply when a script fails at run time.
var scriptError = regexp.MustCompile(`^-ERR Error compiling script \(new function\): (?::\d+: )?` +
	`([A-Z]{3,} )?(.*?)\s+stack traceback:.*:(\d+): in main chunk`)

// normalizeScriptError rewrites such a reply as Redis would send it. The original hides an error
// code such as WRONGTYPE from the lock, and its stack trace would flood a timeline.
func normalizeScriptError(reply string) string {
	match := scriptError.FindStringSubmatch(reply)
	if match == nil {
		return reply
	}
	code, message, line := match[1], match[2], match[3]
	if code != "" {
		return proto.Error(code + message)
	}
	return proto.Error("ERR user_script:" + line + ": " + message)
}
