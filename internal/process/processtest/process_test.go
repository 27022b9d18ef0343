//go:build unix

package processtest_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/internal/process/processtest"
)

func TestExpect_SearchesAllOutputEvenAfterExit(t *testing.T) {
	p := processtest.Start(t, exec.Command("sh", "-c", `printf 'port 80%100000s' ''; echo last >&2`))
	p.Expect(t.Context(), "last")
	assert.Equal(t, []string{"port 80", "80"}, p.Expect(t.Context(), `port (\d+)`))
}

func TestStart_KillsProcessWhenTestEnds(t *testing.T) {
	var p *processtest.Process
	t.Run("start", func(t *testing.T) { p = processtest.Start(t, exec.Command("sleep", "60")) })
	assert.True(t, p.Exited())
}

func TestStop_WaitsForExit(t *testing.T) {
	var out strings.Builder
	cmd := exec.Command("sh", "-c", `trap 'echo left; exit 3' TERM; echo up; while :; do :; done`)
	cmd.Stdout = &out
	p := processtest.Start(t, cmd)
	p.Expect(t.Context(), "up")

	p.Stop(t.Context())
	assert.Equal(t, "up\nleft\n", out.String())
	assert.EqualError(t, p.Wait(), "exit status 3")
}
