//go:build integration && unix

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/internal/release"
)

// A user has created a service with the latest release, and follows the changelog to upgrade it to this checkout.
func TestUpgrade(t *testing.T) {
	checkout, err := filepath.Abs("../..")
	require.NoError(t, err)
	released := release.Latest(t, checkout)
	changelog, err := os.ReadFile(filepath.Join(checkout, "CHANGELOG.md"))
	require.NoError(t, err)
	steps, found := upgradeSteps(string(changelog))
	require.True(t, found, "CHANGELOG.md has no heading %q", upgradeHeading)

	project := t.TempDir()
	t.Setenv("CHECKOUT", checkout)
	t.Setenv("PROJECT", project)
	t.Setenv("TESTKIT_UPDATE_SCHEMA", "")
	useModuleCache(t, released, checkout)

	t.Chdir(released)
	sh(t, `go run ./cmd/newservice example.com/shop "$PROJECT"`)
	t.Chdir(project)
	requireLibrary(t, released)
	schema := sh(t, "cat schema.json")

	sh(t, `go mod edit -replace="`+library+`=$CHECKOUT" && go get `+library+"@v0.0.0")
	for _, step := range steps {
		t.Log(step)
		sh(t, "set -e\n"+step)
	}

	requireLibrary(t, checkout)
	assert.Equal(t, schema, sh(t, "cat schema.json"), "an upgrade must not change how the service's data is stored")
	sh(t, "go vet ./...")
	tests := sh(t, "go test -count=1 -v ./...")
	assert.Contains(t, tests, "--- PASS: TestSchema")
}

// useModuleCache downloads what a project needs to use the given versions of the library, and then keeps the go command offline.
func useModuleCache(t *testing.T, libraries ...string) {
	t.Helper()
	t.Setenv("GOWORK", "off")
	for _, dir := range libraries {
		t.Chdir(dir)
		sh(t, "go mod tidy -diff >&2")
	}

	t.Setenv("GOPROXY", "file://"+strings.TrimSpace(sh(t, "go env GOMODCACHE"))+"/cache/download")
	t.Setenv("GOSUMDB", "off")
}

// requireLibrary checks that the module in the current directory uses the library in dir.
func requireLibrary(t *testing.T, dir string) {
	t.Helper()
	require.Equal(t, dir, strings.TrimSpace(sh(t, "go list -m -f '{{.Dir}}' "+library)))
}

const upgradeHeading = "## Upgrade steps"

// upgradeSteps returns the sh blocks under upgradeHeading, and reports whether the changelog has that heading.
func upgradeSteps(changelog string) (steps []string, found bool) {
	_, section, found := strings.Cut(changelog, "\n"+upgradeHeading+"\n")
	var inBlock bool
	var indent, language, code string // of the current block
	for line := range strings.Lines(section) {
		before, after, fence := strings.Cut(line, "```")
		fence = fence && strings.TrimSpace(before) == ""
		switch {
		case fence && !inBlock:
			inBlock = true
			indent, language, code = before, strings.TrimSpace(after), ""
		case fence:
			inBlock = false
			if language == "sh" {
				steps = append(steps, code)
			}
		case inBlock:
			code += strings.TrimPrefix(line, indent)
		case strings.HasPrefix(line, "# "), strings.HasPrefix(line, "## "):
			return steps, found
		}
	}
	return steps, found
}

func TestUpgradeSteps_AreTheShellBlocksOfTheirSection(t *testing.T) {
	changelog := strings.Join([]string{
		"# Changelog", "```sh", "before", "```",
		upgradeHeading,
		"### First", "```sh", "# a comment", "first", "```",
		"```go", "other()", "```",
		"1. In a list:", "   ```sh", "   second", "   ```",
		"## v0.1.0", "```sh", "after", "```",
	}, "\n")
	steps, found := upgradeSteps(changelog)
	assert.True(t, found)
	assert.Equal(t, []string{"# a comment\nfirst\n", "second\n"}, steps)
}
