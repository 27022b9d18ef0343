package outbox_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestNudge_LostBehindBlockedSenders(t *testing.T) {
	const calls, from, to = 10, "10.0.0.2", "10.0.0.3"
	for name, tc := range map[string]struct{ cutFor, within time.Duration }{
		"reset":     {100 * time.Millisecond, time.Second},
		"partition": {7 * time.Second, 8 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			store, handled := memory.New(), new(atomic.Int64)
			keep := func() cluster.KindOption { return state.Keep(store, state.Type[Letters]{}) }
			receivers := commanded("box", func(ctx actor.Context, _ string) { handled.Add(1); ctx.Respond(true) }, keep())
			senders := commanded("sender", func(ctx actor.Context, name string) { state.Post(ctx, box(name), "hello"); ctx.Respond(true) }, keep())
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				sender := c.Add(cluster.WithKinds(senders))
				c.Add(cluster.WithKinds(receivers))
				post := func() {
					for i := range calls {
						_, err := sender.Request(t.Context(), senders.ID("1"), fmt.Sprint("z", i))
						require.NoError(t, err)
					}
				}
				post()
				testkit.Advance(5 * time.Second)
				require.NoError(t, store.Save(t.Context(), blockedSenders(scaled(8000, 20_000))))
				c.Network.Partition(from, to)
				post()
				testkit.Advance(tc.cutFor)
				c.Network.Reset(from, to)
				c.Network.HealAll()
				testkit.Advance(tc.within)
				assert.EqualValues(t, 2*calls, handled.Load())
			}, testkit.WithKinds(state.Reminders(store)))
		})
	}
}

// blockedSenders returns a change that adds n senders whose second message is behind a parked one.
func blockedSenders(n int) *driver.Change {
	change := &driver.Change{ID: box("blocked"), Version: 1}
	for i := range n {
		id := box(fmt.Sprint("a", i))
		change.Posted = append(change.Posted,
			driver.Message{ID: fmt.Sprint(i, "a"), From: id, To: id, Due: time.Now(), Attempts: 10},
			driver.Message{ID: fmt.Sprint(i, "b"), From: id, To: id, Due: time.Now(), Wake: scan.Immediately()})
	}
	return change
}
