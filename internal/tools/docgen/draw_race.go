package docgen

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/redislock/internal/harness/sim"
)

// Layout of the race chart, in pixels. It is narrow so that it stays legible on a phone.
const (
	chartWidth = 440
	chartLeft  = 54
	chartRight = chartWidth - 8
	laneHeight = 58
	barHeight  = 34
	baseline   = 22 // of one line of text, from the top of a bar
)

var clientColors = []string{"#0969da", "#9a6700", "#8250df", "#1b7c83"}

// raceChart has one lane for each client and, below them, one that shows who owns the Redis key.
type raceChart struct {
	canvas
	theme   theme
	clients []string
	events  []sim.Event
	times   []time.Duration // of the events; spaced evenly, not to scale
	culprit int             // index of the event that violates safety, or -1
}

func drawRace(r sim.Record, t theme) string {
	c := &raceChart{theme: t, clients: r.History.Clients, events: r.History.Events, culprit: -1}
	if r.Finding.Verdict != sim.Safe {
		c.culprit = r.Finding.EventIndex
	}
	for _, e := range c.events {
		c.times = append(c.times, e.At.Round(time.Millisecond))
	}
	c.times = slices.Compact(c.times)

	c.drawAxes()
	c.drawOverlap() // before the bars, so that the frame does not cross their labels
	c.drawCommands()
	c.drawCriticalSections()
	c.drawPauses()
	c.drawKeyOwners()
	return c.svg(chartWidth, c.keyY()+barHeight+8)
}

func (c *raceChart) x(at time.Duration) int {
	column := slices.Index(c.times, at.Round(time.Millisecond))
	return chartLeft + column*(chartRight-chartLeft)/len(c.times)
}

func (c *raceChart) y(client string) int { return (slices.Index(c.clients, client) + 1) * laneHeight }

func (c *raceChart) keyY() int { return (len(c.clients) + 1) * laneHeight }

func (c *raceChart) color(client string) string {
	return clientColors[slices.Index(c.clients, client)%len(clientColors)]
}

// span returns the x coordinates of event i and of the next event that satisfies ends. If there is
// no such event, the span reaches the right edge.
func (c *raceChart) span(i int, ends func(sim.Event) bool) (from, to int) {
	from = c.x(c.events[i].At)
	for _, e := range c.events[i+1:] {
		if ends(e) {
			return from, c.x(e.At)
		}
	}
	return from, chartRight
}

// bar draws a labelled bar. A label that is too wide wraps after its first word, and is left out
// if it still does not fit.
func (c *raceChart) bar(from, to, y int, fill, labelColor, label string, attrs ...string) {
	const minWidth, charWidth, halfLine = 3, 7, 7
	c.rect(from, y, max(to-from, minWidth), barHeight, fill, attrs...)

	x := (from + to) / 2
	maxChars := (to - from - minWidth) / charWidth
	first, rest, _ := strings.Cut(label, " ")
	switch {
	case len(label) <= maxChars:
		c.text(x, y+baseline, labelColor, label, centered)
	case max(len(first), len(rest)) <= maxChars:
		c.text(x, y+baseline-halfLine, labelColor, first, centered)
		c.text(x, y+baseline+halfLine, labelColor, rest, centered)
	}
}

func (c *raceChart) drawAxes() {
	for _, at := range c.times {
		c.verticalLine(c.x(at), 26, c.keyY()+barHeight, stroke(c.theme.grid), dashed)
		c.text(c.x(at), 18, c.theme.muted, fmt.Sprintf("%g s", at.Seconds()), centered)
	}
	for _, client := range c.clients {
		c.text(0, c.y(client)+baseline, c.theme.text, client, bold)
	}
	c.text(0, c.keyY()+baseline, c.theme.text, "Redis", bold)
}

func (c *raceChart) drawCommands() {
	for i, e := range c.events {
		if e.Kind != sim.Command {
			continue
		}
		x, y := c.x(e.At), c.y(e.Client)
		color := c.theme.muted
		if i == c.culprit {
			color = c.theme.danger
			c.verticalLine(x, y+barHeight, c.keyY(), stroke(color), thick)
		}
		name, _, _ := strings.Cut(e.Text, " ")
		c.text(x+3, y-5, color, name, monospace)
	}
}

// criticalSection returns the x coordinates of the critical section that event i enters.
func (c *raceChart) criticalSection(i int) (from, to int) {
	return c.span(i, func(next sim.Event) bool {
		return next.Kind == sim.Leave && next.Client == c.events[i].Client
	})
}

func (c *raceChart) drawCriticalSections() {
	for i, e := range c.events {
		if e.Kind != sim.Enter {
			continue
		}
		from, to := c.criticalSection(i)
		c.bar(from, to, c.y(e.Client), c.color(e.Client), white, "critical section")
	}
}

// drawOverlap frames the clients that end up in the critical section together.
func (c *raceChart) drawOverlap() {
	var overlapX int
	var overlapYs []int
	for i, e := range c.events {
		if e.Kind != sim.Enter {
			continue
		}
		if from, to := c.criticalSection(i); to == chartRight {
			overlapX = from
			overlapYs = append(overlapYs, c.y(e.Client))
		}
	}
	if len(overlapYs) < 2 {
		return
	}
	top, bottom := slices.Min(overlapYs)-20, slices.Max(overlapYs)+barHeight+6
	c.rect(overlapX-4, top, chartRight-overlapX+8, bottom-top, "none", stroke(c.theme.danger), thick)
	c.text(chartRight, top-8, c.theme.danger, "two holders", `text-anchor="end"`, bold)
}

func (c *raceChart) drawPauses() {
	for i, e := range c.events {
		if e.Kind != sim.Fault || !strings.HasPrefix(e.Text, sim.Pauses) {
			continue
		}
		from, to := c.span(i, func(next sim.Event) bool {
			return next.Text == sim.Resumes && next.Client == e.Client
		})
		c.bar(from, to, c.y(e.Client), "none", c.theme.muted, "paused", stroke(c.theme.muted), dashed)
	}
}

func (c *raceChart) drawKeyOwners() {
	for i, e := range c.events {
		if !changesOwner(e) {
			continue
		}
		from, to := c.span(i, changesOwner)
		if slices.Contains(c.clients, e.After) {
			c.bar(from, to, c.keyY(), c.color(e.After), white, "held by "+e.After)
		} else {
			c.bar(from, to, c.keyY(), c.theme.surface, c.theme.muted, "no key")
		}
	}
}

func changesOwner(e sim.Event) bool {
	return (e.Kind == sim.Command || e.Kind == sim.Expire) && e.Before != e.After
}
