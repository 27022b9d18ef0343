package testkit

import (
	"os"
	"testing"

	page "github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/explore"
)

// A Report is what Explore would report to the test.
type Report = explore.Report

// Search is like Explore, but returns its report. If replay is not empty, it replays that
// schedule.
func Search(t *testing.T, s Scenario, replay string) Report {
	t.Helper()
	if os.Getenv(page.DirVariable) == "" {
		t.Setenv(page.DirVariable, t.TempDir())
	}
	return explore.Search(t, s.plan(), replay)
}

// Freeze blocks every use of the network until thaw is called.
func (n *Network) Freeze() (thaw func()) {
	n.mu.Lock()
	return n.mu.Unlock
}

// KilledBeforeFault ends node i, and reports whether its saves were already failing when the network's fault began.
func (c *Cluster) KilledBeforeFault(i int) (killed bool) {
	n := c.nodes[i]
	c.end(n, func(m *machine) {
		killed = n.life.killed.Load()
		c.Network.kill(m)
	})
	return killed
}
