package sim

import (
	"fmt"
	"regexp"
	"strings"
)

// tokenPattern matches a lock's random token, alone or within a longer value: the result of
// rand.Text, or a production lock's 32 hexadecimal digits.
var tokenPattern = regexp.MustCompile(`\b([A-Z2-7]{26}|[0-9a-f]{32})\b`)

const minTokenLength = 26

// tokenLabels gives random tokens stable names, such as "A's token 2", so that a history is the
// same on every run.
type tokenLabels struct {
	labels map[string]string // by token
	owners map[string]string // by token
	counts map[string]int    // by client
}

func newTokenLabels() *tokenLabels {
	return &tokenLabels{
		labels: map[string]string{},
		owners: map[string]string{},
		counts: map[string]int{},
	}
}

// replace labels every token in text. It attributes new tokens to client.
func (t *tokenLabels) replace(client, text string) string {
	// The search is slow, so skip texts that cannot contain a token.
	isScriptSource := strings.Contains(text, "\n")
	if len(text) < minTokenLength || isScriptSource {
		return text
	}
	return tokenPattern.ReplaceAllStringFunc(text, func(token string) string {
		if _, known := t.labels[token]; !known {
			t.add(client, token)
		}
		return t.labels[token]
	})
}

// bracket is replace for a trace. It writes "<A's token 2>", so that the 2 is not read as an
// argument, and also finds a known token that a script has joined to another string.
func (t *tokenLabels) bracket(client, text string) string {
	text = tokenPattern.ReplaceAllStringFunc(text, func(token string) string {
		return "<" + t.replace(client, token) + ">"
	})
	for token, label := range t.labels {
		text = strings.ReplaceAll(text, token, "<"+label+">")
	}
	return text
}

func (t *tokenLabels) add(client, token string) {
	t.counts[client]++
	t.owners[token] = client
	t.labels[token] = client + "'s token"
	if n := t.counts[client]; n > 1 {
		t.labels[token] += fmt.Sprintf(" %d", n)
	}
}

// ownerOf returns the client whose token is the first word of a key's value, or "".
func (t *tokenLabels) ownerOf(value string) string {
	token, _, _ := strings.Cut(value, " ")
	return t.owners[token]
}
