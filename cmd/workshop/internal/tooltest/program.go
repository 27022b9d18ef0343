package tooltest

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/testenv"
)

// Main runs the tests of a package that starts Git or the go command, apart from the user's settings.
func Main(m *testing.M) {
	testenv.IsolateGit()
	testenv.ForgetServers()
	// Restore the default, because -buildvcs=false in the environment would hide failures that learners get.
	if err := os.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -buildvcs=auto"); err != nil {
		panic(err)
	}
	m.Run()
}

// Git runs a Git command in dir, and returns its trimmed output. It skips the test if Git is not installed.
func Git(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", append([]string{"-c", "user.name=T", "-c", "user.email=t@example.com"}, args...)...)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip("git is not installed")
	}
	require.NoError(t, err, stderr.String())
	return strings.TrimSpace(string(out))
}
