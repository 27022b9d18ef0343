package persistence_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A partlyLockedStore fails the saves of the kind "locked", whose rows another transaction has locked.
type partlyLockedStore struct{ *limitedStore }

func (s partlyLockedStore) Save(ctx context.Context, c *driver.Change) error {
	if c.ID.Kind == "locked" {
		return fmt.Errorf("%w: %w", wire.ErrRowLocked, actor.ErrNotDelivered)
	}
	return s.limitedStore.Save(ctx, c)
}

// The locked saves give up, long after their requests' deadlines, while other saves are waiting in a short queue.
func TestOverload_LockedRowsShedNoOtherRequests(t *testing.T) {
	var runs atomic.Int64
	store := partlyLockedStore{newLimitedStore(time.Millisecond)}
	free, locked := counter(store, &runs), counter(store, &runs)
	locked.Name = "locked"

	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		late := &load{t: t, from: c.Node(0), kinds: []cluster.Kind{locked}, identities: 20, timeout: time.Second}
		others := &load{t: t, from: c.Node(0), kinds: []cluster.Kind{free}, identities: 1000, timeout: 5 * time.Second}
		store.distance.Store(int64(25 * time.Millisecond))
		testkit.Advance(2 * time.Second)
		late.offer(1000, 20*time.Millisecond)
		testkit.Advance(storeclient.Timeout - 400*time.Millisecond)
		retries := c.Node(0).Stats().Retries

		others.offer(400, 600*time.Millisecond)
		burst := others.offer(1500, 200*time.Millisecond)
		others.wg.Wait()
		late.wg.Wait()

		assert.EqualValues(t, 300, burst.answered.Load(), "%v", burst)
		assert.Equal(t, retries, c.Node(0).Stats().Retries, "no request should have been rejected")
	}, testkit.WithLookup(partition.New()), testkit.WithKinds(free, locked))
}
