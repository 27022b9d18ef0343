package cluster_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func activateAda(t *testing.T, node *testkit.Node) *actor.PID {
	t.Helper()
	pid, err := node.Locate(t.Context(), user("ada"))
	require.NoError(t, err)
	return pid
}

func TestMove_ForwardsOrRejectsQueuedRequests(t *testing.T) {
	l := newRecorder()
	kind := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "work" {
			<-time.After(3 * time.Second)
		}
		l.receive(ctx)
	}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		host, client := c.Node(0).System(), c.AddClient().System()
		pid := activateAda(t, c.Node(0))
		host.Send(pid, "work")
		// These requests go to the PID, because a retry by the cluster would hide a rejection.
		local := host.RequestFuture(pid, "where", time.Minute)
		remote := client.RequestFuture(pid, "where", time.Minute)
		keyed, meta := host.NewFuture(time.Minute), &actor.Meta{Header: map[string]string{grains.Key: "key"}}
		require.NoError(t, host.SendEnvelope(pid, actor.Envelope{Message: "where", Sender: keyed.PID(), Meta: meta}))
		testkit.Advance(time.Millisecond)
		owner := c.Add(cluster.WithWeight(1e6))

		where, err := local.Result()
		require.NoError(t, err)
		assert.Equal(t, owner.System().Address(), where)
		_, err = remote.Result()
		require.ErrorIs(t, err, actor.ErrNotDelivered, "the request from another node")
		_, err = keyed.Result()
		require.ErrorIs(t, err, actor.ErrNotDelivered, "the request with an idempotency key")
		assert.Equal(t, 1, l.count("where"))
	}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()))
}

func takesSecondsToStop(l *recorder) cluster.Kind {
	return cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, stopping := ctx.Message().(*actor.Stopping); stopping {
			<-time.After(2 * time.Second)
		}
		l.receive(ctx)
	}))
}

func TestMove_BeforeTheFirstMessageIsNotAFailedStart(t *testing.T) {
	l := newRecorder()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		pid := activateAda(t, c.Node(0))
		owner := c.Add(cluster.WithWeight(1e6))
		testkit.Advance(0)
		require.Equal(t, 1, l.alive(user("ada")))
		where, err := c.Node(0).System().Ask(within(t, time.Minute), pid, "where")
		require.NoError(t, err)
		assert.Equal(t, owner.System().Address(), where)
	}, testkit.WithKinds(takesSecondsToStop(l)), testkit.WithLookup(partition.New()))
}

func TestLocate_WaitsForAnActorThatIsStoppingItself(t *testing.T) {
	l := newRecorder()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		ask(t, c.Node(0), user("ada"), "stop")
		testkit.Advance(time.Millisecond)
		activateAda(t, client)
		assert.Equal(t, 2, l.starts(user("ada")))
	}, testkit.WithKinds(takesSecondsToStop(l)))
}

func TestRequest_InACycleDoesNotRunOnTheNextActivation(t *testing.T) {
	l := newRecorder()
	kind := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "stop" {
			_, err := ctx.RequestFuture(ctx.Self(), "cyclic", time.Minute).Result()
			assert.ErrorIs(t, err, actor.ErrNotDelivered)
		}
		l.receive(ctx)
	}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		ask(t, c.Node(0), user("ada"), "stop")
		testkit.Advance(time.Second)
		assert.Zero(t, l.count("cyclic"))
	}, testkit.WithKinds(kind))
}

func TestLeave_RejectsARequestThatArrivesJustAfterTheHandoff(t *testing.T) {
	const latency = 20 * time.Millisecond
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		pid := activateAda(t, client)
		left := make(chan error, 1)
		go func() { left <- c.Node(0).Leave(t.Context()) }()
		testkit.Advance(grains.ForwardFor - latency/2)
		c.Network.Shape(testkit.Link{Latency: latency})
		_, err := client.System().Ask(within(t, time.Second), pid, "who")
		require.NoError(t, <-left)
		assert.ErrorIs(t, err, actor.ErrNotDelivered)
	}, testkit.WithKinds(newRecorder().kind("user")))
}
