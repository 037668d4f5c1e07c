// Package game defines the recorded levels of "Break this lock", in which the player schedules two
// clients of a lock.
//
// Package levelgen runs every schedule against the real locks and writes docs/play/levels.js. The web
// page and the terminal version only read that file; neither contains any locking logic.
//
// A schedule is a string with one letter per move, such as "AAtBA". A and B advance that client,
// a and b crash or pause it, and t advances the clock by 30 seconds.
package game

import (
	"maps"
	"slices"
	"strings"
)

// Level holds every state that two clients can reach when each tries to acquire a lock once.
type Level struct {
	Folder string `json:"folder"` // the chapter's directory
	Text
	Code   []string         `json:"code"`   // source lines to display
	Spans  [][2]int         `json:"spans"`  // first and last index in Code of each highlight
	Rows   [][]string       `json:"rows"`   // distinct timeline rows, of NumColumns cells each
	States map[string]State `json:"states"` // by schedule

	Refusals []Refusal `json:"refusals"` // distinct values of State.Refused
}

// Refusal explains why a move is unavailable.
type Refusal struct {
	Action string `json:"action"` // the move's label
	Reason string `json:"reason"`
}

// The columns of a timeline row.
const (
	ColumnTime = iota
	ColumnA
	ColumnB
	ColumnC // empty, unless a third client tries the lock after the last move
	ColumnRedis
	NumColumns
)

// Text is a level's prose. In Broken, {1} is the client that moved last and {2} is the other one.
type Text struct {
	Title  string `json:"title"`
	Goal   string `json:"goal"`
	Intro  string `json:"intro"`
	Hint   string `json:"hint,omitempty"`
	Broken string `json:"broken,omitempty"` // true of every schedule that breaks the lock
	Safe   string `json:"safe"`             // true of every other complete schedule
	Proof  string `json:"proof,omitempty"`  // explains why no schedule breaks the lock
	Bounds string `json:"bounds,omitempty"` // states what the search assumes
	Next   string `json:"next"`             // leads to the next level

	Pending string `json:"pending,omitempty"` // describes a command that waits for its move
}

// State is the result of a schedule.
type State struct {
	Action  string `json:"action,omitempty"`  // describes the last move
	Command string `json:"command,omitempty"` // what that move delivered to Redis
	Delayed bool   `json:"delayed,omitempty"` // the command was already in flight

	Rows  []int          `json:"rows"`            // the timeline, as indexes in Level.Rows
	Spans map[string]int `json:"spans,omitempty"` // by client, an index in Level.Spans

	// The level's moves that cannot follow, each with an index in Level.Refusals.
	Refused map[string]int `json:"refused,omitempty"`

	Final     bool   `json:"final,omitempty"`     // no move is left
	Violation int    `json:"violation,omitempty"` // the offending row, counted from 1, or 0
	Why       string `json:"why,omitempty"`       // explains the violation
}

// WaitMove advances the clock.
const WaitMove = "t"

// StepMove returns the move that advances a client.
func StepMove(client string) string { return client }

// FaultMove returns the move that crashes or pauses a client.
func FaultMove(client string) string { return strings.ToLower(client) }

// AllMoves lists the moves in the order in which the game offers them.
var AllMoves = []string{StepMove("A"), StepMove("B"), FaultMove("A"), FaultMove("B"), WaitMove}

// LastMover returns the client that a schedule's last move affects, or "" if there is none.
func LastMover(schedule string) string {
	if schedule == "" || strings.HasSuffix(schedule, WaitMove) {
		return ""
	}
	return strings.ToUpper(schedule[len(schedule)-1:])
}

// Chapter returns the number of the chapter whose lock the level uses, such as "02".
func (l Level) Chapter() string {
	number, _, _ := strings.Cut(l.Folder, "-")
	return number
}

// Moves returns the moves that can follow a schedule.
func (l Level) Moves(schedule string) []string {
	var moves []string
	for _, move := range AllMoves {
		if _, ok := l.States[schedule+move]; ok {
			moves = append(moves, move)
		}
	}
	return moves
}

// Complete returns the schedules that end in a final state, sorted.
func (l Level) Complete() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.States)), func(schedule string) bool {
		return !l.States[schedule].Final
	})
}

// Breaking returns the complete schedules that start with prefix and break the lock,
// shortest first.
func (l Level) Breaking(prefix string) []string {
	breaking := slices.DeleteFunc(l.Complete(), func(schedule string) bool {
		return !strings.HasPrefix(schedule, prefix) || l.States[schedule].Violation == 0
	})
	slices.SortStableFunc(breaking, func(a, b string) int { return len(a) - len(b) })
	return breaking
}
