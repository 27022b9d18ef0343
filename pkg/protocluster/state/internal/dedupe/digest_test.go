package dedupe_test

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An equal request is a repeat, both while the first is in progress and once it is stored.
func TestDeduplicate_EqualRequestInAnotherForm(t *testing.T) {
	type order struct{ Items []string }
	store := memory.New()
	kind := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case order, *order:
			a := state.Of[statefixture.Account](ctx)
			a.Cents++
			cents := a.Cents
			time.AfterFunc(time.Second, func() { ctx.Respond(cents) })
		}
	}), state.Keep(store, state.Type[statefixture.Account]{}), state.Deduplicate(time.Hour))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		ask := func(message any) (int64, error) {
			return cluster.Request[int64](t.Context(), c.Node(0).Cluster, kind.ID("ada"), message, cluster.WithIdempotencyKey("k"))
		}
		for range 2 {
			var concurrent sync.WaitGroup
			for _, message := range []any{order{}, &order{}, order{Items: []string{}}} {
				concurrent.Go(func() {
					got, err := ask(message)
					assert.NoError(t, err, "%#v", message)
					assert.EqualValues(t, 1, got, "%#v", message)
				})
			}
			concurrent.Wait()
		}
		_, err := ask(order{Items: []string{""}})
		require.ErrorIs(t, err, cluster.ErrKeyReused)
	}, testkit.WithKinds(kind, state.Reminders(store)))
}
