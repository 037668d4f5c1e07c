package timeline

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"example.com/redislock/internal/sim"
)

// scriptNames maps the name in a lock script's first comment to its name in a timeline.
var scriptNames = map[string]string{
	"acquire": "acquire",
	"release": "release",
	"extend":  "renew",
	"settle":  "settle", // chapter 07: stores the fencing token on a node
	"guard":   "guard",  // chapter 07: accesses storage that checks fencing tokens
}

// clientLabel returns the text for the client's column.
func (r row) clientLabel() string {
	switch r.Kind {
	case sim.Command:
		return r.commandLabel() + " → " + r.replyLabel()
	case sim.Enter:
		if r.multiNode {
			return strings.TrimSpace("quorum: enters " + r.Text)
		}
		return strings.TrimSpace("enters " + r.Text)
	case sim.Leave:
		if r.Text == sim.Cancelled {
			return r.Text
		}
		return strings.TrimSpace("leaves " + r.Text)
	case sim.Return:
		if r.multiNode && r.Text == sim.Busy {
			return "← no quorum: busy"
		}
		return "← " + r.Text
	case sim.Fault:
		return renameScripts(r.Text)
	}
	return r.Text
}

func (r row) commandLabel() string {
	label := r.Text
	if name, ok := scriptNames[r.Text]; ok {
		label = "EVAL " + name
	}
	if r.Late > 0 {
		label += fmt.Sprintf(" (sent %v)", (r.At - r.Late).Round(time.Millisecond))
	}
	return label
}

func (r row) replyLabel() string {
	reply, lost := strings.CutSuffix(r.Reply, sim.LostSuffix)
	if r.Text == "acquire" {
		reply = r.acquireReply(reply)
	}
	if lost {
		reply += ", reply lost"
	}
	return reply
}

// counterReply matches a successful acquire of chapter 07, which returns the fencing counter.
var counterReply = regexp.MustCompile(`^\[(\d+)\]$`)

// acquireReply interprets the reply of an acquire script. A busy lock replies with the holder's
// remaining TTL, which the key's column shows already. In a quorum lock, success is only a vote.
func (r row) acquireReply(reply string) string {
	if r.isRemainingTTL(reply) {
		return sim.Busy
	}
	if !r.multiNode {
		return reply
	}
	votes := "1 vote"
	if len(r.nodes) > 1 {
		votes = fmt.Sprintf("%d votes", len(r.nodes))
	}
	if reply == "OK" {
		return votes
	}
	if match := counterReply.FindStringSubmatch(reply); match != nil {
		return votes + ", counter " + match[1]
	}
	return reply
}

// isRemainingTTL reports whether an acquire script replied with another holder's TTL. Any integer
// is one, except that the example scripts under docs reply 1 for success.
func (r row) isRemainingTTL(reply string) bool {
	n, err := strconv.Atoi(reply)
	if err != nil {
		return false
	}
	clientOwnsKey := r.After == r.Client
	succeeded := n == 1 && clientOwnsKey
	return !succeeded
}

// keyLabel returns the key's state for the last column, or "" if the row does not affect the key.
func (r row) keyLabel() string {
	switch {
	case r.Kind == sim.Command:
		return r.KeyState()
	case r.Kind == sim.Expire:
		return r.Text
	case r.Kind == sim.Fault && r.Key != "":
		return r.Text + ": " + r.KeyState()
	}
	return ""
}

// renameScripts applies scriptNames to a fault's text, such as "pauses before extend".
func renameScripts(text string) string {
	words := strings.Split(text, " ")
	for i, word := range words {
		if name, ok := scriptNames[word]; ok {
			words[i] = name
		}
	}
	return strings.Join(words, " ")
}

// timeLabel formats a time, dropping precision until it fits in seven columns.
func timeLabel(t time.Duration) string {
	for _, unit := range []time.Duration{time.Millisecond, time.Second} {
		if label := t.Round(unit).String(); len(label) <= 7 {
			return label
		}
	}
	return strings.TrimSuffix(t.Round(time.Minute).String(), "0s")
}
