package main

import (
	"bufio"
	"fmt"
	"io"
	"strconv"
	"strings"

	"example.com/redislock/internal/game"
	"example.com/redislock/internal/term"
)

// playFrom plays the levels from index first until the player quits.
func playFrom(levels []game.Level, first int, in io.Reader, out io.Writer) {
	input := bufio.NewScanner(in)
	const intro = "Clients A and B share a Redis lock, and ┃ marks the critical section. " +
		"You are the scheduler."
	fmt.Fprint(out, term.Wrap(intro, ""))
	for i, l := range levels[first:] {
		fmt.Fprintf(out, "\nLevel %d of %d, lock %s: %s\n%s", first+i+1, len(levels), l.Chapter(),
			l.Goal, term.Wrap(l.Intro, ""))
		if !playLevel(l, input, out) {
			return
		}
	}
}

// playLevel prompts for moves and reports whether the player wants the next level.
func playLevel(l game.Level, input *bufio.Scanner, out io.Writer) bool {
	schedule := ""
	for {
		fmt.Fprintf(out, "\n%s\n", timeline(l, schedule))
		prompt(l, schedule, out)
		if !input.Scan() {
			return false
		}
		fmt.Fprintln(out)
		line := strings.TrimSpace(input.Text())
		number, _ := strconv.Atoi(line) // 0 if it is not a number
		moves := l.Moves(schedule)
		switch {
		case line == "q":
			return false
		case line == "u":
			schedule = schedule[:max(0, len(schedule)-1)]
		case line == "h":
			fmt.Fprint(out, term.Wrap(hint(l, schedule), ""))
		case line == "" && l.States[schedule].Final:
			return true
		case 1 <= number && number <= len(moves):
			schedule += moves[number-1]
		}
	}
}

// prompt prints the verdict or the possible moves, and what the player can type.
func prompt(l game.Level, schedule string, out io.Writer) {
	if l.States[schedule].Final {
		fmt.Fprintf(out, "%s\nEnter: continue   u: undo   q: quit ",
			term.Wrap(verdict(l, schedule), ""))
		return
	}
	fmt.Fprint(out, "What happens next?\n")
	for i, move := range l.Moves(schedule) {
		fmt.Fprintf(out, "  %d  %s\n", i+1, describe(l, schedule+move))
	}
	fmt.Fprint(out, "Type a number, or   u: undo   h: hint   q: quit ")
}

// describe returns the label of a schedule's last move.
func describe(l game.Level, schedule string) string {
	text := l.States[schedule].Action
	if client := game.LastMover(schedule); client != "" {
		text = client + " " + text
	}
	if command := l.States[schedule].Command; command != "" {
		text += ": " + command
	}
	return text
}

// hint names the next move of the shortest schedule that breaks the lock, if there is one.
func hint(l game.Level, schedule string) string {
	switch breaking := l.Breaking(schedule); {
	case l.States[schedule].Violation > 0:
		return "You have already broken it."
	case len(breaking) > 0:
		next := describe(l, breaking[0][:len(schedule)+1])
		return "You can still break it. " + l.Hint + " Next: " + next + "."
	case len(l.Breaking("")) > 0:
		return "You cannot break it from here. Undo a move."
	}
	return fmt.Sprintf("None of the %d schedules breaks this lock.", len(l.Complete()))
}

// verdict explains the outcome of a complete schedule.
func verdict(l game.Level, schedule string) string {
	breaking, total := len(l.Breaking("")), len(l.Complete())
	switch {
	case l.States[schedule].Violation > 0:
		last, other := "A", "B"
		if game.LastMover(schedule) == "B" {
			last, other = other, last
		}
		explanation := strings.NewReplacer("{1}", last, "{2}", other).Replace(l.Broken)
		return fmt.Sprintf("You broke it. %s %d of the %d schedules end like this. %s",
			explanation, breaking, total, l.Next)
	case breaking > 0:
		return "No violation. Another schedule breaks the lock."
	}
	return fmt.Sprintf("No violation. The lock is safe in all %d schedules. %s %s %s", total,
		l.Bounds, l.Proof, l.Next)
}
