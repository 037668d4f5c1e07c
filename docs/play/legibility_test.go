package play_test

import (
	"strings"

	"github.com/stretchr/testify/require"
)

// checkLegibility fails on low-contrast text and on horizontal overflow.
func (b *browser) checkLegibility() {
	b.t.Helper()
	var problems []string
	b.eval(&problems, strings.ReplaceAll(legibilityScript, "%", "%%"))
	require.Empty(b.t, problems)
}

// legibilityScript applies WCAG's minimum contrast ratio of 4.5.
const legibilityScript = `(() => {
	const rgba = color => color.match(/[\d.]+/g).map(Number);
	// WCAG's relative luminance of an sRGB colour.
	const luminance = color => rgba(color).slice(0, 3)
		.map(c => c / 255)
		.map(c => c <= .04045 ? c / 12.92 : ((c + .055) / 1.055) ** 2.4)
		.reduce((sum, c, i) => sum + c * [.2126, .7152, .0722][i], 0);
	const background = e => {
		const color = getComputedStyle(e).backgroundColor;
		const [, , , alpha] = rgba(color);
		return alpha === 0 ? background(e.parentElement) : color;
	};

	const problems = [];
	const root = document.documentElement;
	if (root.scrollWidth > root.clientWidth) problems.push("the page is wider than the screen");
	const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
	while (texts.nextNode()) {
		const text = texts.currentNode;
		const e = text.parentElement;
		if (!text.data.trim() || !e.checkVisibility() || e.closest(".sr-only")) continue;
		const [dark, bright] = [luminance(getComputedStyle(e).color), luminance(background(e))]
			.sort((a, b) => a - b);
		const contrast = (bright + .05) / (dark + .05);
		if (contrast < 4.5) problems.push("contrast " + contrast.toFixed(2) + ": " + text.data);
	}
	return problems;
})()`
