package pubsub_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type quote struct{ Text string }

// onStranger runs test on three members. The first hosts the topics, has the given options and
// registers only hostTypes. The others register quote. Plain and virtual actors on all three
// subscribe to "quotes", and record what they receive in one inbox.
func onStranger(t *testing.T, hostTypes []any, opts []cluster.Option, test func(t *testing.T, publisher *cluster.Cluster, i *inbox)) {
	t.Helper()
	i := new(inbox)
	props := actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started, *actor.Stopping, *actor.Stopped:
		case quote:
			i.receive(ctx.WithMessage(m.Text))
		default:
			i.receive(ctx.WithMessage("something else"))
		}
	})
	near, far := cluster.NewKind("near", props), cluster.NewKind("far", props)
	config := func(node int, c *cluster.Config) *cluster.Config {
		types, own := []any{quote{}}, []cluster.Option{cluster.WithKinds(far)}
		if node == 0 {
			types, own = hostTypes, append([]cluster.Option{cluster.WithKinds(pubsub.Kind(), near)}, opts...)
		}
		c = c.With(own...)
		c.Remote = c.Remote.With(remote.WithTypes(types...))
		return c
	}
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		publisher := c.Node(1).Cluster
		for _, n := range c.Nodes() {
			require.NoError(t, pubsub.Subscribe(t.Context(), n.Cluster, "quotes", n.System().Spawn(props)))
			require.NoError(t, pubsub.Subscribe(t.Context(), publisher, "quotes", actor.NewPID(n.System().Address(), n.System().Spawn(props).ID)))
		}
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), publisher, "quotes", near.ID("1")))
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), publisher, "quotes", far.ID("1")))
		test(t, publisher, i)
	}, testkit.WithConfig(config))
}

// incompatibleQuote returns a value whose type has the name of quote, but cannot decode one.
func incompatibleQuote() any {
	type quote struct{ Text int }
	return quote{}
}

func allow(next cluster.CallFunc) cluster.CallFunc { return next }

// The five subscribers on the other members receive the message, and those on the topic's
// member receive nothing.
func TestPublish_TypeUnknownToTheTopic(t *testing.T) {
	for _, row := range []struct {
		name  string
		types []any
		opts  []cluster.Option
	}{
		{name: "no filters"},
		{name: "an incoming filter", opts: []cluster.Option{cluster.WithIncomingFilters(allow)}},
		{name: "an outgoing filter", opts: []cluster.Option{cluster.WithOutgoingFilters(allow)}},
		{name: "an incompatible type", types: []any{incompatibleQuote()}},
	} {
		t.Run(row.name, func(t *testing.T) {
			onStranger(t, row.types, row.opts, func(t *testing.T, publisher *cluster.Cluster, i *inbox) {
				require.NoError(t, pubsub.Publish(t.Context(), publisher, "quotes", quote{"hi"}))
				i.expect(t, "hi", "hi", "hi", "hi", "hi")
			})
		})
	}
}

func TestPublish_UnknownTypeDoesNotBypassFilters(t *testing.T) {
	errDenied := errors.New("denied")
	deny := func(cluster.CallFunc) cluster.CallFunc {
		return func(_ context.Context, call *cluster.Call) (any, error) {
			assert.NotNil(t, call.Message)
			return nil, errDenied
		}
	}
	onStranger(t, nil, []cluster.Option{cluster.WithIncomingFilters(deny)}, func(t *testing.T, publisher *cluster.Cluster, i *inbox) {
		require.ErrorIs(t, pubsub.Publish(t.Context(), publisher, "quotes", quote{"hi"}), errDenied)
		i.expect(t)
	})
}

// A filter may have rules for a type that its member knows, so it must see the decoded message.
func TestPublish_FiltersRejectAMalformedMessage(t *testing.T) {
	opts := []cluster.Option{cluster.WithIncomingFilters(allow)}
	onStranger(t, []any{incompatibleQuote()}, opts, func(t *testing.T, publisher *cluster.Cluster, i *inbox) {
		require.ErrorIs(t, pubsub.Publish(t.Context(), publisher, "quotes", quote{"hi"}), remote.ErrMalformed)
		i.expect(t)
	})
}
