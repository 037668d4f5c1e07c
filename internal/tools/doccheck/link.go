package doccheck

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"example.com/redislock/internal/tools/gosource"
)

var (
	urlScheme = regexp.MustCompile(`^[a-z]+:`)
	anchorTag = regexp.MustCompile(`<a (?:id|name)="([^"]+)"`)
	heading   = regexp.MustCompile(`(?m)^#+ (.*)$`)
	linkText  = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)
)

// checkLink checks that a link's file, heading or line exists. External links are not followed.
func (idx *index) checkLink(page, target string) error {
	if urlScheme.MatchString(target) {
		return nil
	}
	relative, fragment, _ := strings.Cut(target, "#")
	file := page
	if relative != "" {
		file = path.Join(path.Dir(page), relative)
	}
	info, err := os.Stat(filepath.Join(idx.root, file))
	if err != nil || !filepath.IsLocal(file) {
		return fmt.Errorf("broken link %s", target)
	}
	if fragment == "" {
		return nil
	}
	if info.IsDir() {
		file = path.Join(file, "README.md")
	}
	if err := idx.checkFragment(file, fragment); err != nil {
		return fmt.Errorf("broken link %s: %w", target, err)
	}
	return nil
}

func (idx *index) checkFragment(file, fragment string) error {
	text, err := gosource.ReadText(filepath.Join(idx.root, file))
	if err != nil {
		return err
	}
	if path.Ext(file) == ".md" {
		if !slices.Contains(anchors(text), fragment) {
			return fmt.Errorf("%s has no such heading", file)
		}
		return nil
	}
	line, err := strconv.Atoi(strings.TrimPrefix(fragment, "L"))
	if err != nil || line > len(gosource.Lines(text)) {
		return fmt.Errorf("%s has no such line", file)
	}
	return nil
}

// anchors returns a page's explicit anchors and those that GitHub derives from its headings.
func anchors(page string) []string {
	names := captures(page, anchorTag)
	for _, title := range captures(without(page, codeBlock), heading) {
		name := slug(title)
		for n := 1; slices.Contains(names, name); n++ {
			name = slug(title) + "-" + strconv.Itoa(n)
		}
		names = append(names, name)
	}
	return names
}

func slug(title string) string {
	title = linkText.ReplaceAllString(strings.TrimSpace(title), "$1")
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
			return r
		default:
			return -1 // drop it
		}
	}, strings.ToLower(title))
}
