package docgen

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const closingMarker = "<!-- /gen -->"

var (
	openingMarker = regexp.MustCompile(`^<!-- gen:(\S+)(.*?) *-->$`)
	codeFence     = regexp.MustCompile("^```+")
)

// page is a Markdown file.
type page struct {
	name string // relative to the repository's root
	text string
}

// linkTo returns a relative link from the page to a file of the repository.
func (p page) linkTo(file string) string {
	return strings.Repeat("../", strings.Count(p.name, "/")) + file
}

func (p page) errorAt(lineIndex int, err error) error {
	return fmt.Errorf("%s:%d: %w", p.name, lineIndex+1, err)
}

// block is a pair of markers.
type block struct {
	kind             string
	args             []string
	opening, closing int // indexes of the markers' lines
}

// fill returns the page with all blocks regenerated, except those that the error reports.
func (g *generator) fill(p page) (string, error) {
	lines := slices.Collect(strings.Lines(p.text))
	blocks, errs := p.findBlocks(lines)
	var out []string
	next := 0 // the first line that has not been copied yet
	for _, b := range blocks {
		content, err := g.render(p, b.kind, b.args)
		if err != nil {
			errs = append(errs, p.errorAt(b.opening, err))
			continue
		}
		g.blocks++
		out = append(out, lines[next:b.opening+1]...)
		out = append(out, content)
		next = b.closing
	}
	out = append(out, lines[next:]...)
	return strings.Join(out, ""), errors.Join(errs...)
}

// findBlocks returns the well-formed blocks, and an error for every other marker.
func (p page) findBlocks(lines []string) (blocks []block, errs []error) {
	markers := markerLines(lines)
	for len(markers) > 0 {
		at := markers[0]
		markers = markers[1:]
		opening := openingMarker.FindStringSubmatch(strings.TrimSpace(lines[at]))
		if opening == nil {
			errs = append(errs, p.errorAt(at, errors.New("expected <!-- gen:KIND ARGS -->")))
			continue
		}
		if len(markers) == 0 || strings.TrimSpace(lines[markers[0]]) != closingMarker {
			errs = append(errs, p.errorAt(at, errors.New("block has no "+closingMarker)))
			continue
		}
		blocks = append(blocks, block{
			kind: opening[1], args: strings.Fields(opening[2]), opening: at, closing: markers[0],
		})
		markers = markers[1:]
	}
	return blocks, errs
}

// markerLines returns the indexes of the markers. Those inside code blocks are only examples.
func markerLines(lines []string) []int {
	var indexes []int
	openFence := ""
	for i, line := range lines {
		switch {
		case openFence != "":
			if strings.HasPrefix(line, openFence) {
				openFence = ""
			}
		case strings.HasPrefix(line, "<!-- gen"), strings.HasPrefix(line, "<!-- /gen"):
			indexes = append(indexes, i)
		default:
			openFence = codeFence.FindString(line)
		}
	}
	return indexes
}

// fence wraps text in a code block whose fence does not occur in the text.
func fence(language, text string) string {
	mark := "```"
	for strings.Contains(text, mark) {
		mark += "`"
	}
	return mark + language + "\n" + strings.TrimRight(text, "\n") + "\n" + mark + "\n"
}
