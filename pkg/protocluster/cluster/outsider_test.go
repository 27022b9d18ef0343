package cluster_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A node that listens but is in no view can neither stop a virtual actor nor
// announce that a member is leaving.
func TestOutsider_CannotStopActorsOrRetireMembers(t *testing.T) {
	l, name := newRecorder(), ""
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		system := actor.NewSystem()
		defer system.Shutdown(context.WithoutCancel(t.Context()))
		r := remote.New(system, remote.Configure("10.0.9.9", 8090, remote.WithNetwork(c.Network.Host("10.0.9.9")), remote.WithClusterName(name)))
		require.NoError(t, r.Start(t.Context()))
		defer func() { assert.NoError(t, r.Stop(context.WithoutCancel(t.Context()))) }()

		pid, err := c.Node(0).Locate(t.Context(), user("1"))
		require.NoError(t, err)
		_, err = system.Ask(within(t, time.Second), actor.NewPID(pid.Address, pid.ID), &actor.PoisonPill{})
		require.ErrorIs(t, err, remote.ErrForbidden)

		victim, _ := c.Node(1).Self()
		endpoint := actor.NewPID(c.Node(0).System().Address(), "cluster")
		_, err = system.Ask(within(t, time.Second), endpoint, &clusterpb.Retiring{Member: victim.ID})
		require.NoError(t, err)
		testkit.Advance(time.Second)
		assert.Len(t, c.Node(0).View().Hosts("user"), 2)
		ask(t, c.Node(0), user("1"), "who")
		assert.Equal(t, 1, l.starts(user("1")))
	}, testkit.WithKinds(l.kind("user")), testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		name = c.Name
		return c
	}))
}
