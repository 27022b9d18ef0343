package cluster_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// blocking returns a kind whose actors block on a *wrapperspb.BytesValue or on "stall" until release is closed. They pass all
// messages to l.
func blocking(l *recorder, release *chan struct{}, opts ...cluster.KindOption) cluster.Kind {
	return cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		system := ctx.System().Internal(hooks.Key{})
		stalls := ctx.Message() == "stall"
		if stalls {
			defer system.Stall(ctx, 0)()
		}
		if _, heavy := ctx.Message().(*wrapperspb.BytesValue); heavy || stalls {
			resume := system.Yield(ctx)
			<-*release
			resume()
		}
		l.receive(ctx)
	}), opts...)
}

// flood sends message to the given identities in turn, and returns how many were accepted before the first was refused.
func flood(t *testing.T, c *testkit.Cluster, message any, ids ...cluster.Identity) (accepted int) {
	t.Helper()
	for ; accepted < 10_000; accepted++ {
		if err := cluster.Send(within(t, 10*time.Millisecond), c.Node(0).Cluster, ids[accepted%len(ids)], message); err != nil {
			require.ErrorIs(t, err, actor.ErrOverloaded)
			break
		}
		testkit.Advance(0)
	}
	return accepted
}

// The messages share one buffer.
func TestRoom_LimitsAKindButNotItsHealthyGrains(t *testing.T) {
	const blocked = 40
	l, mebibyte := newRecorder(), wrapperspb.Bytes(make([]byte, 1<<20))
	var release chan struct{}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for round := range 2 { // the second finds the room empty again
			release = make(chan struct{})
			accepted := flood(t, c, mebibyte, users(blocked)...)
			assert.InDelta(t, 248, accepted-blocked, 8, "MiB that wait behind the blocked handlers")

			for range 100 {
				require.NoError(t, cluster.Send(within(t, time.Millisecond), c.Node(0).Cluster, user("healthy"), string(make([]byte, 1000))))
			}
			close(release)
			testkit.Advance(time.Second)
			assert.Equal(t, (round+1)*accepted, l.count(mebibyte))
		}
	}, testkit.WithKinds(blocking(l, &release)), testkit.WithSharedMessages())
}

func TestRoom_CountsEveryMessageOfAStalledGrain(t *testing.T) {
	const fit = 50
	l := newRecorder()
	var release chan struct{}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		release = make(chan struct{})
		require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, user("ada"), "stall"))
		testkit.Advance(time.Second)

		assert.Equal(t, fit, flood(t, c, "tiny", user("ada")))
		_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, user("ada"), "who")
		assert.ErrorIs(t, err, actor.ErrOverloaded)
		assert.ErrorContains(t, err, "waiting for its database")

		close(release)
		testkit.Advance(time.Second)
		assert.Equal(t, fit, l.count("tiny"))
		assert.Equal(t, "user/ada", ask(t, c.Node(0), user("ada"), "who"))
	}, testkit.WithKinds(blocking(l, &release, cluster.WithMaxQueuedBytes(fit*128))))
}
