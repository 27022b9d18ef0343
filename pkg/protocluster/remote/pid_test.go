package remote_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type invitation struct{ ReplyTo *actor.PID }

// A PID inside a message works on another node if it is converted as the PID
// documentation describes.
func TestPIDWithinAMessage(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, b := prepare(t, on(n, "a", remote.WithTypes(&invitation{}))), start(t, on(n, "b", remote.WithTypes(&invitation{})))
		got := make(chan any, 1)
		early := a.spawn(t, "early", func(ctx actor.Context) { // before the node has an address
			if _, ok := ctx.Message().(string); ok {
				got <- ctx.Message()
			}
		})
		if err := a.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		b.spawn(t, "guest", func(ctx actor.Context) {
			if m, ok := ctx.Message().(*invitation); ok {
				ctx.Send(m.ReplyTo, "coming")
			}
		})
		f := a.system.NewFuture(time.Second)
		for _, pid := range []*actor.PID{early, f.PID()} {
			a.system.Send(b.at("guest"), &invitation{actor.NewPID(a.system.Address(), a.system.Publish(pid))})
		}
		if reply, err := f.Result(); reply != "coming" || err != nil {
			t.Errorf("the future got %v, %v, want coming", reply, err)
		}
		testkit.Advance(time.Second)
		select {
		case <-got:
		default:
			t.Error("the actor got no answer")
		}
	})
}
