package copylock

import (
	_ "embed"
	"fmt"
	"strings"
	"text/template"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

const smokeFile = "smoke_test.go"

//go:embed smoke.tmpl
var smokeText string

var smokeTemplate = template.Must(
	template.New(smokeFile).Option("missingkey=error").Parse(smokeText))

// addSmokeTest adds a test that runs a production lock against the user's own Redis.
func (b *bundle) addSmokeTest(r *repo.Repo, dest destination) error {
	settings, err := recommendedSettings(r)
	if err != nil {
		return err
	}
	addr := "localhost:6379"
	if b.lock.hasQuorum() {
		addr = "host1:6379,host2:6379,host3:6379"
	}
	b.smokeAdvice = fmt.Sprintf(`Then run the smoke test against your own Redis:

  REDIS_ADDR=%s \
    go test -v -run 'TestLock$' ./%s

%s shows how to connect with a password or TLS, and which client
options suit a lock.
`, addr, dest.relative, smokeFile)

	hasWatchdog := strings.Contains(b.files["lock.go"], "func (lock *Lock) Extend(")
	var text strings.Builder
	err = smokeTemplate.Execute(&text, map[string]any{
		"Package":     b.packageName,
		"Path":        "./" + dest.relative,
		"Addr":        addr,
		"MultiNode":   b.lock.hasQuorum(),
		"HasWatchdog": hasWatchdog,
		"Settings":    settings,
	})
	b.files[smokeFile] = text.String()
	return err
}

// settingsFile has a function for each group of client settings in docs/redis-setup.md.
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
