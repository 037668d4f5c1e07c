package doccheck

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

// TestPages checks the repository's real pages.
func TestPages(t *testing.T) {
	if err := Check("../../.."); err != nil {
		t.Errorf("\n%v", err)
	}
}

// checkText checks text as the page docs/x.md of a small repository.
func checkText(t *testing.T, text string) error {
	return Check(repotest.Dir(t, gosource.Files{
		"docs/x.md": text,
		"02-two/README.md": "# 02 · Two: `Get`, then DEL\n\n## Twice\n\n## Twice\n\n" +
			"<a id=\"door\"></a>\n\n```text\n# no heading\n```\n",
		"02-two/lock.go":      "package two\n\n\n\n\n\n",
		"02-two/fair/lock.go": "package fair\n",
		"02-two/a_test.go":    "func ExampleNew()\nfunc BenchmarkNew()\nfunc TestLateDel()\n",
		"contract.go":         `var name = "R4_expired"`,
		"Makefile":            "test:\n\tgo test ./...\n",
		".ci/run":             "gofmt -l docs\n",
		"_ignored/x.md":       "[a](nowhere)",
	}))
}

func TestValidPages(t *testing.T) {
	for _, text := range []string{
		`[a](../02-two) [b](../02-two/lock.go) [c](x.md "title")`,
		"[a](https://example.com/x#y) [b](mailto:x@y.z)",
		"# Here\n\n[a](#here) [b](../02-two#door)",
		"[a](../02-two/README.md#twice) [b](../02-two/README.md#twice-1)",
		"[a](../02-two/README.md#02--two-get-then-del) ![b](../02-two/lock.go#L6)",
		"Write `[a](nowhere)` for a link.\n\n```text\n[a](nowhere)\n```",
		"[^1]: A footnote.",
		"`TestLateDel/02=x`, `R4_expired`, `ExampleNew`, `BenchmarkNew`. Examples are Tests.",
		"`make test CH=fair`, `go test -v -run 'TestLate|X' ./02-two`, `go test ./...`",
		"`make test PAGES=\"a.md b.md\"`",
		"```console\n$ make 02\nREDIS=1 make test CH=2\ngofmt -l docs\n\n```",
		"`go test -run \"TestLate|X\" ./02-two`, `go test -run=\"LateDel$\" ./02-two`",
		"```sh\ngo test -run=LateDel/x -bench New ./...\ngo test -run - -bench=New ./02-two\n```",
		"`go run ./02-two x`",
		"<!-- not run: it is for your module -->\n```sh\ngo get x\n```\n",
		"<!-- not run: it does not exist yet -->\n`make cake`\n",
		"<!-- gen:code 02-two#New -->\n```go\nfunc TestNone()\n```\n<!-- /gen -->\n",
		"````text\n```go\n````\n",

		// Hash signs that start no comment in a command.
		"```sh\nmake test A=a#b B=\"a #b\"\n```\n\n# Heading",
		"<!-- not run: y -->\n```sh\nperl -pi -e 's/ # //' \"a\"#b\n```",
		"<!-- gen:output go vet -->\n```console\n$ go vet\n# example.com/x\n```\n<!-- /gen -->",
		"```yaml\n# why\n```",
		"````text\n```sh\n# why\n```\n````",
	} {
		assert.NoError(t, checkText(t, text), "%q", text)
	}
}

func TestInvalidPages(t *testing.T) {
	for _, tc := range []struct{ text, want string }{
		{"\n[a](nowhere.md)", "docs/x.md:2: broken link nowhere.md"},
		{"[a]: nowhere", "docs/x.md:1: broken link nowhere"},
		{`<img src="x.png">`, "docs/x.md:1: broken link x.png"},
		{"[a](../../..)", "broken link ../../.."},
		{"[a](#here)", "#here: docs/x.md has no such heading"},
		{"[a](../02-two#thrice)", "02-two/README.md has no such heading"},
		{"[a](../02-two/README.md#twice-2)", "has no such heading"},
		{"[a](../02-two/README.md#no-heading)", "has no such heading"},
		{"[a](../02-two/lock.go#L7)", "02-two/lock.go has no such line"},
		{"<!-- gen:matrix -->\n[a](nowhere)\n<!-- /gen -->", "docs/x.md:2: broken link nowhere"},

		{"`TestNone`", "unknown test TestNone"},
		{"ExampleOld", "unknown test ExampleOld"},
		{"BenchmarkOld", "unknown test BenchmarkOld"},
		{"`TestLateDel/R4_expires`", "unknown test R4_expires"},
		{"```text\nTestNone\n```", "docs/x.md:2: unknown test TestNone"},
		{"<!-- gen:x -->\n```go\n```\n<!-- /gen -->\n```go\nTestNo\n```", ":6: unknown test TestNo"},

		{"`make cake`", "unknown make target cake"},
		{"```bash\nmake 'x\n```", "unknown make target 'x"},
		{"```console\nmake test CH=9\n```", "docs/x.md:2: unknown chapter 9"},
		{"```console\n$ go test ./09-nine\n```", "unknown directory 09-nine"},
		{"`go run ./internal/none`", "unknown directory internal/none"},
		{"`go test -run Mutex ./02-two`", "no test matches Mutex"},
		{"`go test -run \"Mutex|X\" ./02-two`", "no test matches Mutex|X"},
		{"`go test -run 'Late(' ./02-two`", "missing closing )"},
		{"`go test -bench=Old ./...`", "no test matches Old"},
		{"```sh\ngo get x\n```", ":2: go get x: not run by CI"},
		{"<!-- not run: -->\n```sh\ngo get x\n```", ":3: go get x: not run by CI"},
		{"<!-- not run: y -->\n\n```sh\ngo get\n```", ":4: go get: not run by CI"},
		{"<!-- not run: y -->\n```sh\nx\n```\n```sh\nz\n```", ":6: z: not run by CI"},

		{"a\n```go\nx := 1\n```", "docs/x.md:2: pasted Go code"},
	} {
		assert.ErrorContains(t, checkText(t, tc.text), tc.want, "%q", tc.text)
	}
}

func TestCommentsInCommandsAreRejected(t *testing.T) {
	for _, text := range []string{
		"\n```console\ngo test ./02-two  # why\n```",
		"\n```console\n$ make test\t#why\n```",
		"\n```sh\n# why\nmake test\n```",
		"1. Run:\n   ```sh\n   # why\n   make test\n   ```",
		"\n```sh\ngo test -run 'Late' ./02-two # A's and B's\n```",
		"<!-- not run: y -->\n```sh\ngo get x # why\n```",
		"<!-- gen:exercise -->\n```sh\nmake test # why\n```\n<!-- /gen -->",
		"\n\n`make test # why`",
		"\n\n`go tool maketargets try # why`",
		"\n\n`REDIS_ADDR=x go test # why`",
	} {
		assert.EqualError(t, checkText(t, text), "docs/x.md:3: "+errComment.Error(), "%q", text)
	}
}
