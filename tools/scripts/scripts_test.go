//go:build unix

// Package scripts_test tests the shell scripts in this directory.
package scripts_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A checkout is a temporary repository for a script to work on.
type checkout struct {
	*testing.T

	dir string
}

func (c checkout) write(name, text string) {
	name = filepath.Join(c.dir, name)
	require.NoError(c, os.MkdirAll(filepath.Dir(name), 0o700))
	require.NoError(c, os.WriteFile(name, []byte(text), 0o700))
}

func TestRetryRace(t *testing.T) {
	const crash = "ok  \ta\t1s\nThreadSanitizer: CHECK failed\nFAIL\tb\t1s\n"
	// The fake go test records its arguments, and fails with the output unless it has done so often enough.
	const fake = `echo "$*" >>"$RUNS"; [ "$(wc -l <"$RUNS")" -gt "$FAILURES" ] || { printf %s "$OUTPUT"; exit 1; }`
	for _, test := range []struct {
		name, output, failures string
		passes                 bool
		runs                   []string
	}{
		{"a pass", "", "0", true, []string{"-race a b"}},
		{"one crash", crash, "1", true, []string{"-race a b", "-race b"}},
		{"a fault", "SIGSEGV: segmentation violation\nPC=0\n\ngoroutine 0 gp=0 [idle]:\n", "1", true, []string{"-race a b", "-race a b"}},
		{"endless crashes", crash, "9", false, []string{"-race a b", "-race b", "-race b"}},
		{"a crash and a failure", crash + "--- FAIL: TestX\n", "1", false, []string{"-race a b"}},
		{"a crash and a killed package", crash + "signal: killed\nFAIL\tc\t1s\n", "1", false, []string{"-race a b"}},
		{"a failure", "FAIL\tb\t1s\n", "1", false, []string{"-race a b"}},
	} {
		_, err := os.ReadFile("retry-race.sh") // makes the test cache depend on it
		require.NoError(t, err)
		runs := filepath.Join(t.TempDir(), "runs")
		cmd := exec.CommandContext(t.Context(), "./retry-race.sh", "sh", "-c", fake, "go", "-race", "a", "b")
		cmd.Env = append(os.Environ(), "RUNS="+runs, "FAILURES="+test.failures, "OUTPUT="+test.output)
		assert.Equal(t, test.passes, cmd.Run() == nil, test.name)
		got, err := os.ReadFile(runs)
		require.NoError(t, err)
		assert.Equal(t, test.runs, strings.Split(strings.TrimSpace(string(got)), "\n"), test.name)
	}
}

func TestCI_RejectsUnknownSteps(t *testing.T) {
	const script = "../../.ci/run"
	_, err := os.ReadFile(script) // makes the test cache depend on it
	require.NoError(t, err)
	for _, args := range [][]string{{"lnit"}, {"help-all", "lnit"}, {"explore"}, {"--soak", "tidy"}, {"help-all", "--soak"}, {"--help"}} {
		out, err := exec.CommandContext(t.Context(), script, args...).CombinedOutput()
		require.Error(t, err, args)
		assert.Contains(t, string(out), "No step matches", args)
		assert.NotContains(t, string(out), "===", "no step should run")
	}
}

func TestBuildServer_ChecksAPrebuiltArchive(t *testing.T) {
	if _, err := exec.LookPath("xz"); err != nil || runtime.GOOS+"/"+runtime.GOARCH != "linux/amd64" {
		t.Skip("prebuilt servers need xz and linux/amd64")
	}
	_, err := os.ReadFile("build-server.sh") // makes the test cache depend on it
	require.NoError(t, err)
	run := func(script string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", `(cd "$PREBUILT" && `+script+`) && ./build-server.sh "$PREBUILT/bin/etcd" ../etcd none`)
		cmd.Env = append(os.Environ(), "PREBUILT="+t.TempDir())
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	out, err := run("echo mine >etcd && xz -k etcd")
	require.Error(t, err)
	assert.Contains(t, out, "does not match ../etcd/prebuilt.sha256")
	out, err = run("echo mine >etcd && xz -k etcd && sha256sum etcd >etcd.sha256")
	require.NoError(t, err, out)
}

func TestTagReleases(t *testing.T) {
	script, err := filepath.Abs("tag-releases.sh")
	require.NoError(t, err)
	_, err = os.ReadFile(script) // makes the test cache depend on it
	require.NoError(t, err)
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	dir := t.TempDir()
	for _, step := range []struct {
		command, want string
		passes        bool
	}{
		{`git init -q && for v in v0.1.0 v0.2.0; do
			git -c user.name=test -c user.email=test@example.com commit -qm $v --allow-empty && echo $v $(git rev-parse HEAD) >>list
		done`, "^$", true},
		{`git tag v0.2.0 && "$TAG" list`, "^Created v0.1.0.*\n$", true},
		{`"$TAG" list && git log -1 --format=%s v0.1.0`, "^v0.1.0\n$", true},
		{`git tag -f v0.1.0 && "$TAG" list`, "git tag -d v0.1.0", false},
		{`echo v0.3.0 1234567 >list && "$TAG" list`, "--unshallow", false},
	} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", step.command)
		cmd.Dir, cmd.Env = dir, []string{"TAG=" + script, "GIT_CONFIG_NOSYSTEM=1", "PATH=" + os.Getenv("PATH")}
		out, err := cmd.CombinedOutput()
		require.Equal(t, step.passes, err == nil, "%s: %s", step.command, out)
		assert.Regexp(t, step.want, string(out), step.command)
	}
}
