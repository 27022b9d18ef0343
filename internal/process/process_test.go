//go:build unix

package process_test

import (
	"context"
	"errors"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/process"
)

func shell(t *testing.T, script string) *process.Process {
	t.Helper()
	p, err := process.Start(exec.Command("sh", "-c", script))
	require.NoError(t, err)
	t.Cleanup(p.Kill)
	return p
}

// never blocks until Await cancels ctx.
func never(ctx context.Context) bool {
	<-ctx.Done()
	return false
}

func TestKill_WorksWhilePaused(t *testing.T) {
	p := shell(t, "exec sleep 60")
	require.NoError(t, p.Pause())
	assert.False(t, p.Exited())
	p.Kill()
	assert.True(t, p.Exited())
}

func TestAwait_KillsProcessThatIsNotReadyInTime(t *testing.T) {
	p := shell(t, "exec sleep 60")
	tooLong := errors.New("too long")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(tooLong)
	require.ErrorIs(t, p.Await(ctx, never), tooLong)
	assert.True(t, p.Exited())
}

func TestAwait_ReportsExitStatusAndOutput(t *testing.T) {
	p := shell(t, "echo no luck >&2; exit 3")
	require.EqualError(t, p.Await(t.Context(), never), "sh exited during startup: exit status 3; recent output:\nno luck\n")
}

func TestOutput_RetainsOnlyTheEnd(t *testing.T) {
	p := shell(t, `printf 'first%100000slast' ''`)
	require.NoError(t, p.Wait())
	assert.Equal(t, "last", strings.TrimSpace(p.Output()))
}

func TestStart_SeparatesLinesFromStandardError(t *testing.T) {
	var lines []string
	var stderr strings.Builder
	cmd := exec.Command("sh", "-c", `printf a; echo oops >&2; printf 'b\nc\nincomplete'`)
	cmd.Stdout = process.Lines(func(line []byte) { lines = append(lines, string(line)) })
	cmd.Stderr = &stderr
	p, err := process.Start(cmd)
	require.NoError(t, err)

	require.NoError(t, p.Wait())
	assert.Equal(t, []string{"ab", "c"}, lines)
	assert.Equal(t, "oops\n", stderr.String())
}
