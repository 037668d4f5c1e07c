package docgen

import (
	"errors"
	"fmt"
	"html"
)

const pictureHTML = `<picture>
<source media="(prefers-color-scheme: dark)" srcset="%[1]s-dark.svg">
<img alt="%[2]s" src="%[1]s-light.svg">
</picture>
`

// picture draws an SVG picture and returns the HTML that embeds it.
func (g *generator) picture(p page, args []string) (string, error) {
	style := args[0]
	if style == "demo" {
		table, err := parseDemoTable(p.text)
		if err != nil {
			return "", err
		}
		const alt = "The result of each lock under each fault, as in the demo's summary table."
		return g.addPicture(p, style, alt, table.draw), nil
	}
	if style != "race" && style != "terminal" {
		return "", errors.New("usage: " + pictureUsage)
	}

	r, err := g.selectRecord(args[1:])
	if err != nil {
		return "", err
	}
	draw := drawRace
	if style == "terminal" {
		draw = drawTerminal
	}
	lock := args[2]
	alt := "Timeline with lock " + lock + ": " + r.Finding.Why
	return g.addPicture(p, style+"-"+lock, alt, func(t theme) string { return draw(r, t) }), nil
}

// addPicture draws a picture once for light pages and once for dark ones.
func (g *generator) addPicture(p page, name, alt string, draw func(theme) string) string {
	file := "docs/pictures/" + name
	g.pictures[file+"-light.svg"] = draw(light)
	g.pictures[file+"-dark.svg"] = draw(dark)
	return fmt.Sprintf(pictureHTML, p.linkTo(file), html.EscapeString(alt))
}
