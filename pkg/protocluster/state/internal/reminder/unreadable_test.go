package reminder_test

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// unreadablePartition is a store that can't read the reminders of partition 0.
type unreadablePartition struct{ state.Store }

func (s unreadablePartition) Due(ctx context.Context, partition int, until time.Time, limit int) ([]driver.Reminder, error) {
	if partition == 0 {
		return nil, errors.New("bad row")
	}
	return s.Store.Due(ctx, partition, until, limit)
}

func TestRemind_AnUnreadablePartitionStallsNoOtherAfterARestart(t *testing.T) {
	const grainCount = 100
	var fired atomic.Int64
	store := memory.New()
	alarms := cluster.NewKind("alarm", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case string:
			state.Remind(ctx, state.Reminder{At: time.Now().Add(10 * time.Second)})
			ctx.Respond(true)
		case *state.Reminder:
			fired.Add(1)
		}
	}), state.Durable(unreadablePartition{store}, state.Type[struct{ N int }]{}))

	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for i := range grainCount {
			_, err := cluster.Request[bool](t.Context(), c.Node(0).Cluster, alarms.ID(strconv.Itoa(i)), "set")
			require.NoError(t, err)
		}
		c.Leave(0)
		require.Zero(t, fired.Load())
		c.Add()
		testkit.Advance(15 * time.Second)

		unreadable, err := store.Due(t.Context(), 0, time.Now(), grainCount)
		require.NoError(t, err)
		assert.EqualValues(t, grainCount-len(unreadable), fired.Load())
	}, testkit.WithKinds(alarms), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}
