package timeline

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"example.com/redislock/internal/harness/term"
)

const (
	violationMark = ">>"
	minTimeWidth  = len("30.5s ") // so that most timelines line up with each other
	roomyWidth    = 26            // limits the key's column, and the padding of a client's
)

// layout formats a table in at most width columns.
func layout(lines []line, width int, pen term.Pen) string {
	var out strings.Builder
	widths := columnWidths(lines, width)
	for _, l := range lines {
		texts := l.format(widths)
		if l.violation {
			texts[0] = pen.Red(violationMark + strings.TrimPrefix(texts[0], "  "))
		}
		out.WriteString(strings.Join(texts, "\n") + "\n")
	}
	return out.String()
}

// columnWidths divides the total width, keeping the clients' columns as equal as their labels
// allow. Each width includes a trailing space.
func columnWidths(lines []line, total int) []int {
	widths := neededWidths(lines)
	spare := total + 1 // The last trailing space is not printed.
	for _, width := range widths {
		spare -= width
	}
	clients := widths[1 : len(widths)-1]
	if len(clients) == 0 {
		return widths
	}
	for ; spare > 0 && slices.Min(clients) < roomyWidth; spare-- {
		narrowest := slices.Index(clients, slices.Min(clients))
		clients[narrowest]++
	}
	for ; spare < 0; spare++ {
		widest := slices.Index(clients, slices.Max(clients))
		clients[widest]--
	}
	return widths
}

// neededWidths measures each column, ignoring labels that can overflow into an empty cell.
func neededWidths(lines []line) []int {
	widths := make([]int, len(lines[0].cells))
	keyColumn := len(widths) - 1
	for _, l := range lines {
		for i, cell := range l.cells {
			canOverflow := i > 0 && i < keyColumn && l.cells[i+1] == ""
			if cell == "" || canOverflow {
				continue
			}
			gap := 1
			if i >= keyColumn-1 {
				gap = 2 // Set the key's column apart.
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(cell)+gap)
		}
	}
	widths[0] = len(violationMark) + max(widths[0], minTimeWidth) + 1
	widths[keyColumn] = min(widths[keyColumn], roomyWidth)
	return widths
}

// format returns the text of a line. A label overflows into empty cells on its right, and whatever
// still does not fit moves to continuation lines.
func (l line) format(widths []int) []string {
	text := fmt.Sprintf("%*s  ", widths[0]-2, l.cells[0])
	continuation := line{cells: slices.Clone(l.markers), markers: l.markers}
	wrapped := false
	for i := 1; i < len(l.cells); {
		room := widths[i]
		next := i + 1
		for next < len(l.cells) && l.cells[next] == "" {
			room += widths[next]
			next++
		}
		head, rest := splitToFit(l.cells[i], room-1)
		text += fmt.Sprintf("%-*s", room, head)
		if rest != "" {
			continuation.cells[i] = rest
			wrapped = true
		}
		i = next
	}
	texts := []string{strings.TrimRight(text, " ")}
	if wrapped {
		texts = append(texts, continuation.format(widths)...)
	}
	return texts
}

// wrap breaks text into lines. Unlike term.Wrap, it keeps runs of spaces and splits long words.
func wrap(text string, width int) string {
	head, rest := splitToFit(printable(text), width)
	if rest == "" {
		return head
	}
	return head + "\n" + wrap(rest, width)
}

// splitToFit splits text, at a space if possible, so that head fits in width columns.
func splitToFit(text string, width int) (head, rest string) {
	width = max(1, width)
	runes := []rune(text)
	if len(runes) <= width {
		return text, ""
	}
	for i := width; i > 0; i-- {
		if runes[i] == ' ' {
			return string(runes[:i]), strings.TrimLeft(string(runes[i:]), " ")
		}
	}
	return string(runes[:width]), string(runes[width:])
}

// printable replaces control characters and invalid UTF-8, which keys and errors can contain.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(text, "?"))
}
