package chapterdiff

import (
	"cmp"
	"regexp"
	"slices"

	"example.com/redislock/internal/tools/gosource"
)

// fileHeader matches a formatted Go file up to the end of its imports.
var fileHeader = regexp.MustCompile(`(?ms)\A.*?^package \w+\n(\nimport (\(.*?^\)|[^\n]*)\n)?`)

// chunk is a declaration or a group of declarations, with the comments and blank lines before it.
type chunk struct {
	names []string
	text  string
	place
}

// place is where a chunk is in its package.
type place struct {
	file  string
	index int
}

// rearrange moves each declaration of code to the place that it has in layout, so that a diff
// between the two shows no moved code.
func rearrange(code, layout gosource.Files) (gosource.Files, error) {
	layoutChunks, err := splitIntoChunks(layout)
	if err != nil {
		return nil, err
	}
	places := map[string]place{}
	for _, c := range layoutChunks {
		for _, name := range c.names {
			places[name] = c.place
		}
	}

	chunks, err := splitIntoChunks(code)
	if err != nil {
		return nil, err
	}
	for i, c := range chunks {
		if target, ok := places[c.names[0]]; ok {
			chunks[i].place = target
		} else if c.index > 0 {
			chunks[i].place = chunks[i-1].place // a deleted declaration follows its predecessor
		}
	}
	slices.SortStableFunc(chunks, func(a, b chunk) int { return a.index - b.index })

	result := gosource.Files{}
	for name, text := range code {
		if fileHeader.FindString(text) == text { // no declarations, as in doc.go
			result[name] = text
		}
	}
	for _, c := range chunks {
		if result[c.file] == "" {
			result[c.file] = fileHeader.FindString(cmp.Or(code[c.file], layout[c.file]))
		}
		result[c.file] += c.text
	}
	return result, nil
}

func splitIntoChunks(code gosource.Files) ([]chunk, error) {
	var all []chunk
	for _, name := range code.Names() {
		text := code[name]
		decls, err := gosource.Files{name: text}.Decls()
		if err != nil {
			return nil, err
		}
		var chunks []chunk
		start := len(fileHeader.FindString(text))
		for _, d := range decls {
			if d.NextLine > start { // otherwise d is in the same group as the previous one
				at := place{file: name, index: len(chunks)}
				chunks = append(chunks, chunk{text: text[start:d.NextLine], place: at})
				start = d.NextLine
			}
			last := &chunks[len(chunks)-1]
			last.names = append(last.names, d.Name)
		}
		all = append(all, chunks...)
	}
	return all, nil
}
