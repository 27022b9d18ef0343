package path

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCPUTime_CountsExitedChildren(t *testing.T) {
	if !measuresCPU {
		t.Skip("requires Linux")
	}
	before, err := cpuTime(os.Getpid())
	require.NoError(t, err)
	child := exec.Command("sh", "-c", `i=0; while [ $i -lt 100000 ]; do i=$((i+1)); done`)
	require.NoError(t, child.Run())
	after, err := cpuTime(os.Getpid())
	require.NoError(t, err)
	used := child.ProcessState.UserTime() + child.ProcessState.SystemTime()
	require.GreaterOrEqual(t, after-before, used-2*tick) // the user and system times are both rounded down
}
