//go:build unix

package scripts_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/testenv"
)

func TestRepeatChanged(t *testing.T) {
	if testing.Short() {
		t.Skip("runs Git and the go command")
	}
	t.Cleanup(testenv.IsolateGit())
	script, err := filepath.Abs("repeat-changed.sh")
	require.NoError(t, err)
	_, err = os.ReadFile(script) // makes the test cache depend on it
	require.NoError(t, err)
	c := checkout{t, t.TempDir()}
	run := func(command string) (output string, ok bool) {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
		cmd.Dir = c.dir
		cmd.Env = append(cmd.Environ(), "REPEAT="+script, "BUILD=-tags=quick", "GOWORK=off")
		out, err := cmd.CombinedOutput()
		return string(out), err == nil
	}
	test := func(name, body string) string {
		return "package p\nimport \"testing\"\nfunc Test" + name + "(t *testing.T) { ran(t.Name()); " + body + " }\n"
	}
	c.write("go.mod", "module example.com/m\n")
	c.write("p/p.go", `package p
		import "os"
		var runs int
		func ran(name string) {
			old, _ := os.ReadFile("runs")
			os.WriteFile("runs", append(old, name+"\n"...), 0o600)
		}`)
	for _, name := range []string{"Old", "Edited", "Deleted"} {
		c.write("p/"+name+"_test.go", test(name, ""))
	}
	const repeat = `"$REPEAT" HEAD ./...`
	out, ok := run("git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -qm first && " + repeat)
	require.True(t, ok, out)
	assert.Contains(t, out, "No test has changed")

	c.write("p/Edited_test.go", test("Edited", "t.Log()"))
	c.write("p/new_test.go", test("New", "")+"func Example() {\nran(`Example`)\n// Output:\n}\n")
	c.write("p/slow_test.go", "//go:build !quick\n\n"+test("Slow", ""))
	out, ok = run("rm p/Deleted_test.go && " + repeat + " && cat p/runs")
	require.True(t, ok, out)
	for name, want := range map[string]int{"TestEdited": 25, "TestNew": 25, "Example": 25, "TestOld": 0, "TestSlow": 0} {
		assert.Equal(t, want, strings.Count(out, name), "runs of %s", name)
	}

	out, ok = run("rm p/runs && REPEAT_SECONDS=0 " + repeat + " && cat p/runs")
	require.True(t, ok, out)
	for _, name := range []string{"TestEdited", "TestNew", "Example"} {
		assert.Equal(t, 2, strings.Count(out, name), "runs of %s without time to repeat it", name)
	}

	c.write("p/new_test.go", test("Flaky", "if runs++; runs == 3 { t.Fail() }"))
	out, ok = run(repeat)
	assert.False(t, ok)
	assert.Contains(t, out, "--- FAIL: TestFlaky")

	c.write("p/new_test.go", test("First", "runs++")+"func TestSecond(t *testing.T) { if runs == 0 { t.Fail() } }\n")
	out, ok = run(repeat)
	assert.False(t, ok)
	assert.Contains(t, out, "--- FAIL: TestSecond")

	out, ok = run(`"$REPEAT" 1234567 ./...`)
	assert.False(t, ok)
	assert.Contains(t, out, "--unshallow")
}
