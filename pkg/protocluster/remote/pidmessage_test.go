package remote_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/remote/actorpb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestPIDMessage_IsUsableOnAnotherNode(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a := prepare(t, on(n, "a"))
		b := start(t, remote.Configure("b", 7000, remote.WithNetwork(n.Host("b")), remote.WithAdvertisedHost("b:7000")))
		future := a.system.NewFuture(time.Second)
		early := a.spawn(t, "early", func(ctx actor.Context) {
			if m, ok := ctx.Message().(string); ok {
				future.Complete(m)
			}
		})
		require.NoError(t, a.Start(t.Context()))
		b.spawn(t, "greeter", func(ctx actor.Context) {
			if m, ok := ctx.Message().(*actorpb.PID); ok {
				ctx.Send(m.AsPID(), "hello")
			}
		})

		direct := a.system.NewFuture(time.Second)
		for pid, f := range map[*actor.PID]*actor.Future{early: future, direct.PID(): direct} {
			a.system.Send(b.at("greeter"), actorpb.NewPID(a.system, pid))
			got, err := f.Result()
			require.NoError(t, err)
			assert.Equal(t, "hello", got)
		}
		assert.Nil(t, actorpb.NewPID(a.system, nil).AsPID())
	})
}
