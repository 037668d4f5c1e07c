package copylock

import (
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// settingsFile has a function for each group of client settings that docs/production.md recommends.
const settingsFile = "docs/production/client.go"

// recommendedSettings returns the bodies of those functions, by name.
func recommendedSettings(r *repo.Repo) (map[string]string, error) {
	text, err := gosource.ReadText(r.Path(settingsFile))
	if err != nil {
		return nil, err
	}
	decls, err := gosource.Files{settingsFile: text}.Decls()
	if err != nil {
		return nil, err
	}
	bodies := map[string]string{}
	for _, decl := range decls {
		body, err := decl.Body()
		if err != nil {
			return nil, err
		}
		bodies[decl.Name] = strings.TrimSpace(body)
	}
	return bodies, nil
}
