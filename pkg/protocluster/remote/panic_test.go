package remote_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type undecodable struct{}

func (*undecodable) UnmarshalJSON([]byte) error { panic("decoder bug") }

func TestReceive_LogsPanicOfADecoder(t *testing.T) {
	var log strings.Builder
	register := func(_ int, c *cluster.Config) *cluster.Config {
		c.Remote.Types = []any{&undecodable{}}
		return c
	}
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		pid := c.Node(1).System().Spawn(actor.PropsFromFunc(func(actor.Context) {}))
		for range 5 {
			_, err := c.Node(0).System().Ask(t.Context(), actor.NewPID(c.Node(1).System().Address(), pid.ID), &undecodable{})
			require.ErrorIs(t, err, remote.ErrMalformed)
		}
	}, testkit.WithConfig(register), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(&log, nil))))
	assert.Equal(t, 1, strings.Count(log.String(), "(*undecodable).UnmarshalJSON("))
}

func brokenSubscriber(event any) {
	if _, ok := event.(*actor.DeadLetter); ok {
		panic("subscriber bug")
	}
}

func TestBounce_LogsPanicOfADeadLetterSubscriber(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, log := startLogged(t, on(n, "a"))
		b := start(t, on(n, "b"))
		defer a.system.Events().Subscribe(brokenSubscriber)()

		a.system.Send(b.at("nobody"), "hello")
		testkit.Advance(time.Second)
		assert.Equal(t, 1, strings.Count(log.String(), "remote_test.brokenSubscriber("))
	})
}

func brokenIsMember(string) bool { panic("membership bug") }

func TestReceive_LogsPanicOfIsMember(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		config := on(n, "b")
		remote.Internal(hooks.Key{}).WithMembership(brokenIsMember)(config)
		a := start(t, on(n, "a"))
		b, log := startLogged(t, config)

		a.system.Send(b.at("anybody"), &actor.PoisonPill{})
		testkit.Advance(time.Second)
		assert.Equal(t, 1, strings.Count(log.String(), "remote_test.brokenIsMember("))
	})
}
