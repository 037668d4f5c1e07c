package sim

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/resp"
)

const (
	sec = time.Second
	ttl = 30 * time.Second
)

var (
	ctx  = context.Background()
	gets = resp.Named("GET")
)

// tokenOf returns a fixed token in the format of a random one.
func tokenOf(n int) string { return fmt.Sprintf("%032x", 0xabc000+n) }

func noRetries(o *redis.Options) { o.MaxRetries = -1 }

func setNX(c *Client, token int) {
	send(c, "SET", "k", tokenOf(token), "NX", "PX", ttl.Milliseconds())
}

func get(c *Client) { send(c, "GET", "k") }

func del(c *Client) { send(c, "DEL", "k") }

// send runs one command on a client and records its result as a Return.
func send(c *Client, args ...any) {
	c.Do(func() {
		reply, err := c.Redis().Do(ctx, args...).Result()
		text := fmt.Sprint(reply)
		if err != nil {
			text = err.Error()
		}
		c.world.Record(Event{Kind: Return, Client: c.name, Outcome: Failed, Text: text})
	})
}

// transcript formats a history with one line per event. It omits a Return that only repeats the
// reply in the line before.
func transcript(h *History) string {
	var lines []string
	for i, e := range h.Events {
		text := e.Text
		switch {
		case e.Kind == Command:
			text += " → " + e.Reply + ", " + e.KeyState()
		case e.Kind == Return && i > 0 && repliedAt(h.Events[i-1], e.At):
			continue
		case e.Kind == Return:
			text = "← " + text
		case e.Key == "k":
			text += " k: " + e.KeyState()
		}
		lines = append(lines, fmt.Sprintf("%v %s: %s", e.At, cmp.Or(e.Client, e.Node), text))
	}
	return strings.Join(lines, "\n")
}

func repliedAt(e Event, at time.Duration) bool {
	return e.Kind == Command && e.At == at && !strings.HasSuffix(e.Reply, LostSuffix)
}
