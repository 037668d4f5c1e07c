package main

import (
	"bufio"
	"fmt"
	"io"
	"strconv"
	"strings"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/game"
)

// playFrom plays the levels from index first until the player quits.
func playFrom(levels []game.Level, first int, in io.Reader, out io.Writer) {
	input := bufio.NewScanner(in)
	const intro = "Clients A and B share a Redis lock. It should admit one at a time to the " +
		"critical section: the work that it protects, marked ┃. You are the scheduler: you " +
		"choose what happens next. Find an order of moves, a schedule, that breaks the lock. " +
		"In the timeline, † marks a crashed client and ‖ a paused one."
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
		case line != "":
			fmt.Fprintf(out, "%q is not one of the choices.\n", line)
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
	for _, move := range game.AllMoves {
		if i, ok := l.States[schedule].Refused[move]; ok {
			refusal := l.Refusals[i]
			fmt.Fprintf(out, "  -  %s (%s)\n", label(move, refusal.Action), refusal.Reason)
		}
	}
	fmt.Fprint(out, "Type a number, or   u: undo   h: hint   q: quit ")
}

// label puts the client that a schedule's last move affects, if any, before an action.
func label(schedule, action string) string {
	if client := game.LastMover(schedule); client != "" {
		return client + " " + action
	}
	return action
}

// describe returns the label and the command of a schedule's last move.
func describe(l game.Level, schedule string) string {
	text := label(schedule, l.States[schedule].Action)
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
		return "You cannot break it from here. " + undoAdvice(l, schedule)
	}
	return fmt.Sprintf("All %d schedules are safe.", len(l.Complete()))
}

// undoAdvice says how far back the last chance to break a breakable lock is.
func undoAdvice(l game.Level, schedule string) string {
	moves := 1
	for len(l.Breaking(schedule[:len(schedule)-moves])) == 0 {
		moves++
	}
	if moves == 1 {
		return "Undo 1 move."
	}
	return fmt.Sprintf("Undo %d moves.", moves)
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
		return fmt.Sprintf("You broke it. %s %d of the %d schedules break the lock. %s",
			explanation, breaking, total, l.Next)
	case breaking > 0:
		return "This schedule is safe. " + l.Safe + " Another schedule breaks the lock."
	}
	return fmt.Sprintf("This schedule is safe. %s All %d schedules are safe. %s %s", l.Proof,
		total, l.Bounds, l.Next)
}
