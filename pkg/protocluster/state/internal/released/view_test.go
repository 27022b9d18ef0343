package released_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// checkView verifies that a release's database can take the tables for membership.
func checkView(t *testing.T, store state.Store) {
	t.Helper()
	_, err := storetest.OpenView(t, store.(storetest.ViewHolder)).Write(t.Context(), []byte("view"), 0)
	require.NoError(t, err)
}

// visit starts a member whose view is in store, as releases have allowed since v0.4.0. The member
// adds its epoch to the state of a strict identity and leaves. The result is that state.
func visit(t *testing.T, store state.Store) (epochs []uint64) {
	t.Helper()
	provider, err := store.(storetest.ViewHolder).Provider(t.Context())
	require.NoError(t, err)
	kind := cluster.NewKind("guestbook", actor.PropsFromFunc(func(ctx actor.Context) {
		if epoch, ok := ctx.Message().(uint64); ok {
			all := state.Of[[]uint64](ctx)
			*all = append(*all, epoch)
			ctx.Respond(*all)
		}
	}), state.Keep(store, state.Type[[]uint64]{}))
	node := cluster.New(actor.NewSystem(), cluster.Configure("released", provider, partition.New(), remote.Configure("127.0.0.1", 0),
		cluster.WithKinds(kind, state.Reminders(memory.New())))) // so that nothing delivers the reminders in store
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	require.NoError(t, node.Join(ctx))
	defer func() { assert.NoError(t, node.Leave(ctx)) }()
	return ask[[]uint64](t, node, kind, node.View().Epoch)
}

// checkStoredView verifies that a member continues from the view and the fencing token of an earlier visit.
func checkStoredView(t *testing.T, store state.Store) {
	t.Helper()
	epochs := visit(t, store)
	require.Len(t, epochs, 2)
	assert.Greater(t, epochs[1], epochs[0])
}
