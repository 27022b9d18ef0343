package outbox_test

import (
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An attempt that is in the mailbox of a moving actor can't follow it. The new host reads the message from the store.
func TestPost_AMoveDoesNotForwardItsAttempt(t *testing.T) {
	const receivers, senders = 12, 3
	type Counter struct{ N int }
	var handled atomic.Int64
	store := memory.New()
	sender := cluster.NewKind("sender", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(int); ok {
			for i := range receivers {
				state.Post(ctx, cluster.Identity{Kind: "receiver", Identity: fmt.Sprint(i)}, "count")
			}
			ctx.Respond(0)
		}
	}), state.Durable(store, state.Type[Counter]{}))
	receiver := cluster.NewKind("receiver", actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "count" {
			<-time.After(500 * time.Millisecond)
			state.Of[Counter](ctx).N++
			handled.Add(1)
		}
	}), state.Durable(store, state.Type[Counter]{}))

	var log strings.Builder
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for i := range senders {
			_, err := cluster.Request[int](t.Context(), c.Node(0).Cluster, sender.ID(fmt.Sprint(i)), 1)
			require.NoError(t, err)
		}
		testkit.Advance(100 * time.Millisecond)
		c.Add()
		testkit.Advance(10 * time.Second)
		wantEmptyOutbox(t, store)
	}, testkit.WithKinds(sender, receiver), testkit.WithLookup(partition.New()),
		testkit.WithClusterLogger(slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))))

	assert.EqualValues(t, receivers*senders, handled.Load())
	assert.Empty(t, log.String())
}
