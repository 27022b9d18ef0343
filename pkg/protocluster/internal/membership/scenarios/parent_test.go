package scenarios_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/parentlink"
)

// withParent gives a node a parent process whose secret is derived from name.
func withParent(name string) func(*membership.Config) {
	return func(c *membership.Config) { c.Self.Parent = parentlink.Digest("secret of " + name) }
}

// threeWithParents is like three, but each node has a parent process.
func (w *world) threeWithParents() []*node {
	w.Helper()
	var nodes []*node
	for _, name := range []string{"a", "b", "c"} {
		nodes = append(nodes, w.start(name, withParent(name)))
	}
	w.converge(10*time.Second, nodes...)
	w.pass(3 * time.Second)
	return nodes
}

// reportExit reports a process exit to a node, as the parent with that secret would. It
// returns the number of members that ran in the process.
func (w *world) reportExit(to *node, secret string) (members int, err error) {
	w.Helper()
	i := w.intrude(to.remote.Address())
	defer i.conn.Close()
	ctx, cancel := context.WithTimeout(w.Context(), time.Second)
	defer cancel()
	answer, err := seatpb.NewSeatClient(i.conn).Ended(ctx, &seatpb.Ending{Secret: secret})
	return int(answer.GetMembers()), err
}

func TestParent_SpeedsUpFailover(t *testing.T) {
	for victim, name := range []string{"a", "b", "c"} {
		for told := 1; told <= 2; told++ {
			t.Run(name, func(t *testing.T) {
				inWorld(t, func(w *world) {
					nodes := w.threeWithParents()
					nodes[victim].kill()
					rest := append(nodes[:victim:victim], nodes[victim+1:]...)
					startTime := time.Now()
					known := 0
					for _, n := range rest[2-told:] {
						members, err := w.reportExit(n, "secret of "+name)
						require.NoError(t, err)
						known += members
					}
					assert.Positive(t, known) // the second node may already have the next view
					w.converge(3*time.Second, rest...)
					took := time.Since(startTime)
					t.Logf("notified %d members; failover took %v", told, took)
					assert.Less(t, took, 200*time.Millisecond)
					assert.Zero(t, counts(rest[0].host.takeEvents(), "lapsed"))
				})
			})
		}
	}
}

// A parent's report also applies to later incarnations in the same process.
func TestParent_CoversLaterIncarnations(t *testing.T) {
	inWorld(t, func(w *world) {
		nodes := w.threeWithParents()
		w.Isolate("b")
		w.store.Stall("b")
		w.pass(5 * time.Second)
		w.HealAll()
		w.store.Heal("b")
		w.converge(5*time.Second, nodes...)
		self, _ := nodes[1].View()
		require.True(t, strings.HasSuffix(self, ".2"), self)
		w.pass(3 * time.Second)
		nodes[1].kill()
		members, err := w.reportExit(nodes[0], "secret of b")
		require.NoError(t, err)
		assert.Equal(t, 1, members)
		assert.Less(t, w.converge(3*time.Second, nodes[0], nodes[2]), 200*time.Millisecond)
	})
}

// Nothing stored in the view can be used to forge an exit report.
func TestParent_ReportCannotBeForged(t *testing.T) {
	inWorld(t, func(w *world) {
		nodes := append(w.threeWithParents(), w.start("d")) // d has no parent
		w.converge(10*time.Second, nodes...)
		_, view := nodes[0].View()
		for _, secret := range []string{"", "secret of x", parentlink.Digest("secret of b"), view.Members[1].ID, view.Members[1].Process} {
			members, err := w.reportExit(nodes[0], secret)
			require.NoError(t, err)
			assert.Zero(t, members, "%q", secret)
		}
		_, err := w.reportExit(nodes[0], strings.Repeat("x", parentlink.MaxSecret+1))
		assert.Equal(t, codes.InvalidArgument, status.Code(err))
		w.pass(3 * time.Second)
		_, after := nodes[0].View()
		assert.Equal(t, view.Stamp, after.Stamp)
	})
}

// A lone survivor needs no override wait if the other processes are known to have exited.
func TestParent_MinoritySkipsOverrideWait(t *testing.T) {
	inWorld(t, func(w *world) {
		nodes := w.threeWithParents()
		nodes[0].kill()
		nodes[1].kill()
		for _, name := range []string{"a", "b"} {
			_, err := w.reportExit(nodes[2], "secret of "+name)
			require.NoError(t, err)
		}
		took := w.converge(10*time.Second, nodes[2])
		t.Logf("failover took %v", took)
		assert.Less(t, took, 2*time.Second)
	})
}
