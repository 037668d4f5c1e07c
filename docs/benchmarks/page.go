package main

import (
	"os"
	"regexp"
)

// generatedBlock captures a block's opening marker, its name and its closing marker.
var generatedBlock = regexp.MustCompile(
	`(?ms)^(<!-- bench:(?P<name>\w+) -->\n).*?^(<!-- /bench -->)$`)

// updatePages writes each table between the markers that carry its name.
func updatePages(tables results, paths ...string) error {
	for _, path := range paths {
		page, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(fillBlocks(string(page), tables)), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// fillBlocks leaves a block as it is if there is no table for it.
func fillBlocks(page string, tables results) string {
	return generatedBlock.ReplaceAllStringFunc(page, func(block string) string {
		match := generatedBlock.FindStringSubmatch(block)
		opening, name, closing := match[1], match[2], match[3]
		if tables[name] == nil {
			return block
		}
		return opening + tables[name].String() + closing
	})
}
