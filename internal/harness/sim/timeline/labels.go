package timeline

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"example.com/redislock/internal/harness/sim"
)

// scriptNames maps the name in a lock script's first comment to its name in a timeline.
var scriptNames = map[string]string{
	"acquire": "acquire",
	"release": "release",
	"renew":   "renew",
	"extend":  "renew",  // the production locks' name for it
	"settle":  "settle", // chapter 07: stores the fencing token on a node
	"read":    "read",   // chapter 07: the storage, which checks fencing tokens
	"write":   "write",
	"guard":   "guard", // the production lock's script for both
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

// acquireReply interprets the reply of an acquire script. In a quorum lock, success is only a vote.
func (r row) acquireReply(reply string) string {
	// Chapter 07's production lock returns its counter in an array.
	number := strings.Trim(reply, "[]")
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil && reply != "OK" {
		return reply // an error
	}
	if err == nil && number == reply && r.meansBusy(n) {
		return sim.Busy
	}
	if !r.multiNode {
		return reply
	}
	votes := "1 vote"
	if len(r.nodes) > 1 {
		votes = fmt.Sprintf("%d votes", len(r.nodes))
	}
	if r.fenced || number != reply {
		return votes + ", counter " + number
	}
	return votes
}

// meansBusy interprets an acquire script's integer reply. For a busy lock, a chapter's lock.go
// replies 0, and a production lock the remaining TTL, even if the key is the client's own.
func (r row) meansBusy(n int64) bool {
	isRemainingTTL := (time.Duration(n)*time.Millisecond - r.TTL).Abs() <= time.Millisecond
	return n <= 0 || r.After != r.Client || isRemainingTTL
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
