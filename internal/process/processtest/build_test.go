package processtest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// This test runs go test on a module with a copy of Build, whose only test builds a program that it does not import.
func TestBuild_CacheSeesEveryChange(t *testing.T) {
	if testing.Short() {
		t.Skip("runs go test")
	}
	source, err := os.ReadFile("build.go")
	require.NoError(t, err)
	dir := t.TempDir()
	write := func(name, text string) {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	files := map[string]string{
		"go.mod":             "module m\n\ngo 1.27\n",
		"go.sum":             "",
		"README.md":          "",
		"test/build.go":      string(source),
		"test/build_test.go": `package processtest; import "testing"; func TestBuild(t *testing.T) { Build(t, "..", "./program", "-tags=extra") }`,
		"program/main.go":    `package main; import _ "m/lib"; func main() {}`,
		"program/tagged.go":  "//go:build extra\n\npackage main; import _ \"m/extra\"",
		"extra/extra.go":     "package extra",
		"lib/lib.go":         "package lib; import \"embed\"\n//go:embed static\nvar Static embed.FS",
		"lib/ignored.go":     "//go:build ignore\n\npackage lib",
		"lib/static/a/b.txt": "",
		"unused/unused.go":   "package unused",
	}
	for name, text := range files {
		write(name, text)
	}
	goTest := func() string {
		cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-ldflags=-s", "./test")
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOFLAGS=", "GOWORK=off")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	touch := func(name string) { // like an edit, but nothing needs to be compiled again
		require.NoError(t, os.Chtimes(filepath.Join(dir, name), time.Time{}, time.Now().Add(-time.Hour)))
	}
	const cached = "(cached)"

	goTest()
	touch("README.md")
	touch("unused/unused.go")
	require.Contains(t, goTest(), cached, "after changes that don't affect the program")

	for _, name := range []string{"go.mod", "go.sum", "program/main.go", "lib/lib.go", "lib/ignored.go", "lib/static/a/b.txt", "extra/extra.go"} {
		touch(name)
		assert.NotContains(t, goTest(), cached, "after an edit of %s", name)
	}
	for _, name := range []string{"lib/new.go", "lib/static/new.txt"} {
		write(name, "package lib")
		assert.NotContains(t, goTest(), cached, "after adding %s", name)
	}
	require.NoError(t, os.Remove(filepath.Join(dir, "lib/new.go")))
	assert.NotContains(t, goTest(), cached, "after deleting a file")
	assert.Contains(t, goTest(), cached, "without a change")
}
