//go:build integration

package integration_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/faultnet"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// This test is a control for the checker. During a partition, an eventual cluster
// activates some identities twice and loses writes. The checker must detect both.
func TestControl_DetectsSplitBrainInEventualCluster(t *testing.T) {
	f := startCluster(t, size{members: 3, clients: 2})
	f.converge()
	identities := names("control", 24)
	f.load(load{Identities: identities, Users: 4, Pause: 20 * time.Millisecond, Timeout: time.Second, MaxOps: 60})
	f.cut(f.sides([]int{0}, []int{1, 2}))
	background.Sleep(t.Context(), 5*time.Second)
	f.cut(nil)
	f.halt()
	result := f.checker.Check()
	t.Logf("%d violations; first: %v", len(result.Violations), result.Violations[:min(1, len(result.Violations))])
	if !slices.ContainsFunc(result.Violations, func(v checker.Violation) bool { return v.Rule == checker.Overlap }) {
		t.Error("the checker found no overlap")
	}
	faults := checkHistory(f.dir, f.checker.History())
	t.Logf("%d histories are not linearizable", len(faults))
	if len(faults) == 0 {
		t.Error("all histories are linearizable, want at least one that is not")
	}
}

// sides returns the cuts that partition the cluster into two groups of members, each with
// one client.
func (f *testCluster) sides(one, other []int) map[*nodeProcess]cuts {
	by := make(map[*nodeProcess]cuts)
	add := func(p *nodeProcess, slots []int, clients ...int) {
		c := make(cuts)
		for _, slot := range slots {
			c[f.address(slot)], c[f.host(11+slot)+fmt.Sprint(":", providerPort)] = faultnet.Both, faultnet.Both
		}
		for _, client := range clients {
			c[f.host(101+client)+fmt.Sprint(":", providerPort)] = faultnet.Both
		}
		by[p] = c
	}
	for _, slot := range one {
		add(f.members[slot], other, 1)
	}
	for _, slot := range other {
		add(f.members[slot], one, 0)
	}
	add(f.clients[0], other, 1)
	add(f.clients[1], one, 0)
	return by
}
