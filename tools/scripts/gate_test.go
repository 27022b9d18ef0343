//go:build linux

package scripts_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The gate reuses the results of earlier runs. This test runs its real scripts on a small module, whose tests pass as long as some files
// say "good". The library's tests read those files themselves, and the tool's tests leave that to another process.
func TestGate_CacheNeverHidesAChange(t *testing.T) {
	const library = "pkg/protocluster/actor/internal/dispatch"
	c := checkout{t, t.TempDir()}
	c.copyIn(".ci/run", "Makefile", "docs/releases.txt", "tools/scripts/progress.sh", "tools/scripts/retry-race.sh")
	for _, part := range []string{"bench", "checks", "conformance", "integration", "tools"} {
		c.copyIn("tools/make/" + part + ".mk")
	}
	c.write("go.mod", "module github.com/protocluster/workshop\n\ngo 1.27\n")
	c.write(library+"/a_test.go", testFile("os", map[string]string{
		"TestData":       `os.ReadFile("testdata/input")`,
		"TestOther_Slow": `os.ReadFile("testdata/other")`,
	}))
	c.write("internal/course/a_test.go", testFile("os", map[string]string{"TestLesson": `os.ReadFile("../../chapters/read.md")`}))
	c.write("tools/tool/a_test.go", testFile("os/exec", map[string]string{
		"TestScript":  `exec.Command("./script.sh").Output()`,
		"TestProcess": `exec.Command("cat", "../../chapters/shown.md").Output()`,
	}))
	for _, name := range []string{library + "/testdata/input", library + "/testdata/other", "chapters/read.md", "chapters/shown.md"} {
		c.write(name, "good")
	}
	c.write("tools/tool/script.sh", "#!/bin/sh\nprintf good\n")
	c.write("cmd/.keep", "")
	c.commit()

	// The module lacks the packages that make treats specially, and needs no race detector.
	realMake, err := exec.LookPath("make")
	require.NoError(t, err)
	c.write("fakes/make", fmt.Sprintf("#!/bin/sh\nexec %q \"$@\" RACE= SEQUENTIAL= SLOW_PACKAGES=github.com/protocluster/workshop/internal/course\n", realMake))
	goCache, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE").Output()
	require.NoError(t, err)
	gateDir := t.TempDir()
	gate := func(command string) (string, bool) {
		return c.run(command+" && .ci/run test-race", "GATE_DIR="+gateDir, "HOME="+os.Getenv("HOME"), "GOCACHE="+strings.TrimSpace(string(goCache)))
	}

	// Go doesn't cache a test that reads a very recent file, so make the copy's files older.
	out, ok := gate(`.ci/run help-all && find "$GATE_DIR" -exec touch -d '1 hour ago' {} + && git -C "$GATE_DIR" update-index --refresh`)
	require.True(t, ok, out)
	clone := filepath.Join(t.TempDir(), "clone")
	out, ok = gate("git clone -q . " + clone + " && cd " + clone)
	require.True(t, ok, out)
	require.Equal(t, 4, strings.Count(out, "(cached)"), "another clone should reuse the library's results:\n%s", out)

	// spoil keeps the size and the time of a file, which is all that the cache compares.
	spoil := func(name string) string {
		return fmt.Sprintf("touch -r %[1]s .git/time && sed -i s/good/evil/ %[1]s && touch -r .git/time %[1]s", name)
	}
	for _, change := range []struct{ name, command, fails string }{
		{"a file in testdata", spoil(library + "/testdata/input"), "TestData"},
		{"a lesson", spoil("chapters/read.md"), "TestLesson"},
		{"a lesson that another process reads", spoil("chapters/shown.md"), "TestProcess"},
		{"a script", spoil("tools/tool/script.sh"), "TestScript"},
		{"a deleted file", "rm " + library + "/testdata/other", "TestOther_Slow"},
	} {
		out, ok := gate("git checkout -q . && " + change.command)
		assert.False(t, ok, change.name)
		assert.Contains(t, out, "--- FAIL: "+change.fails, change.name)
	}
}

// testFile returns the source of some tests. Each fails unless its expression returns "good".
func testFile(imported string, expressions map[string]string) string {
	var source strings.Builder
	fmt.Fprintf(&source, "package a\nimport (%q; %q)\n", imported, "testing")
	for name, expression := range expressions {
		fmt.Fprintf(&source, "func %s(t *testing.T) { if text, err := %s; string(text) != `good` { t.Fatal(string(text), err) } }\n", name, expression)
	}
	return source.String()
}

func TestGate_LeavesTheRepositoryAloneInAHook(t *testing.T) {
	c := checkout{t, t.TempDir()}
	c.copyIn(".ci/run")
	c.write("fakes/make", "#!/bin/sh\ncat untracked\n")
	c.commit()
	c.write("untracked", "the gate sees this")

	const describe = "cat .git/HEAD .git/config && git status --porcelain"
	before, _ := c.run(describe)
	out, ok := c.run(".ci/run help-all", "GATE_DIR="+t.TempDir(), "GIT_DIR="+c.dir+"/.git", "GIT_INDEX_FILE="+c.dir+"/.git/index")
	assert.True(t, ok, out)
	assert.Contains(t, out, "the gate sees this")
	after, _ := c.run(describe)
	assert.Equal(t, before, after)
}
