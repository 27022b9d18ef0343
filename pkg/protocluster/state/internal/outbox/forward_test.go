package outbox_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The outbox has deleted the message, so a dead letter is the only trace of a copy that is not delivered.
func TestPost_ForwardedCopyBecomesADeadLetter(t *testing.T) {
	store := memory.New()
	desk := commanded("desk", func(ctx actor.Context, command string) {
		if self, _ := cluster.IdentityOf(ctx); command == "start" {
			state.Post(ctx, self, "job")
			return
		}
		ctx.Forward(actor.NewPID(ctx.System().Address(), "gone"))
	}, state.Edition2026.Durable(store, state.Type[int]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		var dead atomic.Int32
		c.Node(0).System().Events().Subscribe(func(event any) {
			if letter, ok := event.(*actor.DeadLetter); ok && letter.Message == "job" {
				dead.Add(1)
			}
		})
		require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, desk.ID("a"), "start"))
		testkit.Advance(time.Minute)
		assert.EqualValues(t, 1, dead.Load())
		wantEmptyOutbox(t, store)
	}, testkit.WithKinds(desk))
}
