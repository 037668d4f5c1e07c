package levelgen

import (
	"context"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/tools/gosource"
)

// repoRoot is the repository's root as seen from this package's directory, where its tests run.
const repoRoot = "../../../../"

// origin identifies the code to highlight for a client: a script, a line of Go, or the fencing
// check.
type origin struct {
	script   string // a Lua script's text
	file     string
	line     int
	rejected bool // the storage rejected the client's write
}

// originTracker remembers the origins of a client's commands.
type originTracker struct {
	mu   sync.Mutex
	sent []origin
}

// watch installs a hook that tracks the commands sent by the chapter in dir.
func (o *originTracker) watch(c *sim.Client, dir string) {
	hook := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		sender := caller(dir)
		if cmd.Name() == "eval" {
			sender = origin{script: cmd.Args()[1].(string)}
		}
		// The timeline does not show chapter 07's second round.
		if !resp.IsSetup([]string{cmd.Name()}) && !strings.HasPrefix(sender.script, "-- settle") {
			o.mu.Lock()
			o.sent = append(o.sent, sender)
			o.mu.Unlock()
		}
		return next(ctx, cmd)
	}
	c.Redis().AddHook(sim.HookFunc(hook))
}

func (o *originTracker) latest() origin {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.sent[len(o.sent)-1]
}

func (o *originTracker) first() origin {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.sent[0]
}

// caller returns the innermost stack frame that belongs to the chapter in dir.
func caller(dir string) origin {
	pcs := make([]uintptr, 64)
	n := runtime.Callers(2, pcs) // skip Callers and this function
	frames := runtime.CallersFrames(pcs[:n])
	for {
		f, more := frames.Next()
		if file := filepath.ToSlash(f.File); strings.Contains(file, "/"+dir+"/") {
			return origin{file: filepath.Base(file), line: f.Line}
		}
		if !more {
			return origin{}
		}
	}
}

// origins returns the code to highlight, by client.
func (s *scheduler) origins() map[string]origin {
	origins := map[string]origin{}
	for _, c := range s.clients {
		switch state := s.stateOf(c); {
		case !state.started:
		case state.rejected: // matters more than the release that follows it
			origins[c.Name()] = origin{rejected: true}
		case state.frozen: // the simulator runs its watchdog, but holds the commands back
			origins[c.Name()] = c.frozenAt
		case state.busy: // the timeline does not show chapter 07's cleanup
			origins[c.Name()] = c.tracker.first()
		default:
			origins[c.Name()] = c.tracker.latest()
		}
	}
	return origins
}

// excerpt returns the declarations that contain the origins, and each origin's span in them.
func excerpt(t *testing.T, dir string, origins []origin) (lines []string, spans [][2]int) {
	t.Helper()
	files, err := gosource.ReadPackage(repoRoot + dir)
	require.NoError(t, err)
	offsets := map[string]int{} // by declaration
	for _, o := range origins {
		decl, first, last := locate(t, files, o)
		offset, shown := offsets[decl]
		if !shown {
			if len(lines) > 0 {
				lines = append(lines, "")
			}
			offset = len(lines)
			offsets[decl] = offset
			lines = append(lines, gosource.Lines(decl)...)
		}
		spans = append(spans, [2]int{offset + first, offset + last})
	}
	return lines, spans
}

// locate returns the text to display for an origin, and the first and last line to highlight.
func locate(t *testing.T, files gosource.Files, o origin) (text string, first, last int) {
	t.Helper()
	if o.script != "" {
		return o.script, 0, len(gosource.Lines(o.script)) - 1
	}
	if o.rejected {
		// The storage is simulated, so show the same check in the chapter's storage.go.
		script, err := files.StringValue("fenceCheck")
		require.NoError(t, err)
		check := slices.IndexFunc(gosource.Lines(script), func(line string) bool {
			return strings.HasPrefix(line, "if tonumber(fence) <")
		})
		require.NotEqual(t, -1, check, "fenceCheck has changed")
		return script, check, check
	}
	decls, err := gosource.Files{o.file: files[o.file]}.Decls()
	require.NoError(t, err)
	for _, d := range decls {
		line := o.line - gosource.LineAt(d.FileText, d.Start)
		if 0 <= line && line < len(gosource.Lines(d.String())) {
			return d.String(), line, line
		}
	}
	t.Fatalf("no declaration contains %s:%d", o.file, o.line)
	return "", 0, 0
}
