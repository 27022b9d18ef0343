package viewstore_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The subtests share one PostgreSQL server, because creating one takes several seconds.
func TestCluster(t *testing.T) {
	sizes := []int{1, 2, 3}
	if !soak.Long() {
		sizes = sizes[2:] // smaller clusters read the database four times a second
	}
	eachDatabase(t, func(t *testing.T, create func() database) {
		for _, members := range sizes {
			t.Run(fmt.Sprint("an outage/", members), func(t *testing.T) { outage(t, create(), members) })
			t.Run(fmt.Sprint("a rollback while running/", members), func(t *testing.T) { rollbackWhileRunning(t, create(), members) })
		}
		t.Run("a long outage", func(t *testing.T) { longOutage(t, create()) })
		t.Run("a rollback while stopped", func(t *testing.T) { rollbackWhileStopped(t, create()) })
		t.Run("a deleted view", func(t *testing.T) { deletedView(t, create()) })
		t.Run("a rollback of only the view", func(t *testing.T) { rollbackOfView(t, create) })
	})
}

// Every member keeps its lease and serves throughout a minute without the database.
func outage(t *testing.T, d database, members int) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, members, d, d)
		testkit.Advance(10 * time.Second)
		lapses := func() (n uint64) {
			for _, node := range c.Nodes() {
				n += node.Stats().Lapses
			}
			return n
		}
		before, epoch := lapses(), c.Node(0).View().Epoch
		back := d.takeAway()
		for i := range 60 {
			testkit.Advance(time.Second)
			_, err := cluster.Request[int](t.Context(), c.Node(i%members).Cluster, cluster.Identity{Kind: "echo", Identity: fmt.Sprint(i)}, i)
			assert.NoError(t, err, "after %d seconds", i)
		}
		back()
		testkit.Advance(30 * time.Second)
		assert.Equal(t, before, lapses(), "leases that expired")
		assert.Equal(t, epoch, c.Node(0).View().Epoch)
		c.Add()
		c.AwaitMembers(members + 1)
	})
}

// The leases end with the last view confirmation, and return with the database.
func longOutage(t *testing.T, d database) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, 3, d, d)
		wantSum(t, c.Node(0), 1)
		back := d.takeAway()
		testkit.Advance(80 * time.Second)
		assert.Zero(t, c.Node(0).Stats().Lease)
		back()
		testkit.Advance(5 * time.Second)
		for _, node := range c.Nodes() {
			assert.Positive(t, node.Stats().Lease)
		}
		wantSum(t, c.Node(0), 2)
	})
}

// The members write their view back under a higher epoch, and continue from the restored state.
func rollbackWhileRunning(t *testing.T, d database, members int) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, members, d, d)
		wantSum(t, c.Node(0), 1)
		restore := d.backup()
		survivor := c.Add()
		c.Leave(0) // the backup has a member that is gone, and lacks one that is running
		c.AwaitMembers(members)
		wantSum(t, survivor, 2)
		testkit.Advance(5 * time.Second)
		lost := survivor.View().Epoch
		restore()
		testkit.Advance(5 * time.Second)
		for _, node := range c.Nodes() {
			assert.Greater(t, node.View().Epoch, lost)
			assert.Len(t, node.View().Members, members)
			assert.Positive(t, node.Stats().Lease)
			assert.Zero(t, node.Stats().Evictions)
		}
		_, err := add(t, survivor)
		require.ErrorIs(t, err, actor.ErrUnknownOutcome, "the activation must not save on top of the lost change")
		wantSum(t, survivor, 2)
		c.Add()
		c.AwaitMembers(members + 1)
	})
}

// runAhead runs a cluster whose clocks are an hour ahead of those in the next bubble. It stores
// the sum 1, takes a backup of views, stores the sum 2 in a later epoch, and stops all members.
func runAhead(t *testing.T, views, states database) (restore func()) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		testkit.Advance(time.Hour)
		c := start(t, 2, views, states)
		wantSum(t, c.Node(0), 1)
		restore = views.backup()
		testkit.Advance(time.Second)
		leaveAll(c)
		wantSum(t, c.Add(), 2)
		c.Leave(2)
	})
	return restore
}

// join starts a member, and returns it with the time that it took to join.
func join(t *testing.T, views, states database) (*testkit.Node, time.Duration) {
	t.Helper()
	node, begin := start(t, 0, views, states).New(), time.Now()
	require.NoError(t, node.Join(t.Context()))
	return node, time.Since(begin)
}

// A view and state that roll back together need no clock. The restored view lists members that
// are gone, which only SQLite can prove.
func rollbackWhileStopped(t *testing.T, d database) {
	runAhead(t, d, d)()
	synctest.Test(t, func(t *testing.T) {
		node, took := join(t, d, d)
		if _, local := d.(sqliteFile); local {
			assert.Less(t, took, 3*time.Second)
		} else {
			assert.InDelta(t, 83, took.Seconds(), 3)
		}
		wantSum(t, node, 2)
	})
}

// A new cluster starts above the stored fencing tokens, even if its clock is behind. This also
// covers a service that used another provider.
func deletedView(t *testing.T, d database) {
	runAhead(t, d, d)
	d.exec("DELETE FROM grain_view")
	synctest.Test(t, func(t *testing.T) {
		node, took := join(t, d, d)
		assert.Less(t, took, 3*time.Second)
		wantSum(t, node, 3)
	})
}

// If the state is in another database, only the clock keeps epochs above the stored tokens. With
// a clock that is behind, activations fail without changing anything until the tokens are reset.
func rollbackOfView(t *testing.T, create func() database) {
	for _, behind := range []bool{false, true} {
		views, states := create(), sqliteFile{t, t.TempDir() + "/state.db"}
		runAhead(t, views, states)()
		synctest.Test(t, func(t *testing.T) {
			if !behind {
				testkit.Advance(2 * time.Hour)
			}
			node, _ := join(t, views, states)
			if behind {
				_, err := add(t, node)
				require.Error(t, err)
				states.exec("UPDATE grain_state SET epoch = 0, counter = 0")
			}
			wantSum(t, node, 3)
		})
	}
}
