package released_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// This file covers the subscriptions of grains and the marks of erasures, which releases have stored since v0.17.0.

const topic = "news/名"

// longName is so long that the record of its subscription is named by a hash.
var longName = strings.Repeat("名", 100)

// readers is a member in a synctest bubble. It hosts topics, and grains that store the numbers that they receive.
type readers struct {
	t     *testing.T
	nodes *testkit.Cluster
	node  *cluster.Cluster
	kind  cluster.Kind
}

func startReaders(t *testing.T, store state.Store) readers {
	t.Helper()
	kind := cluster.NewKind("reader", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case int:
			*state.Of[[]int](ctx) = append(*state.Of[[]int](ctx), m)
		case string:
			if m == "erase" {
				state.Erase(ctx)
			}
			ctx.Respond(slices.Clone(*state.Of[[]int](ctx)))
		}
	}), state.Keep(store, state.Type[[]int]{}), cluster.Eventual())
	nodes := testkit.NewCluster(t, 1, testkit.WithKinds(kind, pubsub.Kind()))
	return readers{t, nodes, nodes.Node(0).Cluster, kind}
}

// ask sends a command to a reader, and returns its numbers.
func (r readers) ask(name, command string) []int {
	r.t.Helper()
	numbers, err := cluster.Request[[]int](r.t.Context(), r.node, r.kind.ID(name), command)
	require.NoError(r.t, err)
	return numbers
}

func (r readers) publish(number int) {
	r.t.Helper()
	require.NoError(r.t, pubsub.Publish(r.t.Context(), r.node, topic, number))
	testkit.Advance(5 * time.Second)
}

// writeSubscriptions publishes the number 1 to four readers, and then unsubscribes one and erases another.
func writeSubscriptions(t *testing.T, open opener) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := startReaders(t, open(t))
		defer r.nodes.Close()
		for _, name := range []string{identity, longName, "unsubscribed", "erased"} {
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), r.node, topic, r.kind.ID(name)))
		}
		r.publish(1)

		require.NoError(t, pubsub.UnsubscribeIdentity(t.Context(), r.node, topic, r.kind.ID("unsubscribed")))
		require.Equal(t, []int{1}, r.ask("erased", "get"))
		r.ask("erased", "erase")
	})
}

func checkSubscriptions(t *testing.T, open opener) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := startReaders(t, open(t))
		defer r.nodes.Close()
		r.publish(2)
		assert.Equal(t, []int{1, 2}, r.ask(identity, "get"))
		assert.Equal(t, []int{1, 2}, r.ask(longName, "get"))
		assert.Equal(t, []int{1}, r.ask("unsubscribed", "get"))

		// Only an erased grain drops a publication that is still on its way.
		marked := cluster.WithHeader(grains.TopicHeader, string(subscriptions.TopicIDOf(topic)))
		for _, name := range []string{"unsubscribed", "erased"} {
			require.NoError(t, cluster.Send(t.Context(), r.node, r.kind.ID(name), 3, marked))
		}
		testkit.Advance(5 * time.Second)
		assert.Equal(t, []int{1, 3}, r.ask("unsubscribed", "get"))
		assert.Empty(t, r.ask("erased", "get"))

		// An erasure finds a grain's subscriptions in other records than a topic does.
		r.ask(longName, "erase")
		left, err := subscriptions.StoresOf([]cluster.Kind{r.kind}).Subscribers(t.Context(), topic)
		require.NoError(t, err)
		assert.Equal(t, []cluster.Identity{r.kind.ID(identity)}, left)
	})
}
