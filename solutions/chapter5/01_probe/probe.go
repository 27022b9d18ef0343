// Package probe is the exercise Probe: testing an actor with a test probe.
package probe

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Order is the message that places an order with a shop.
type Order struct{ ID int }

// Packed is the shop's first report for an order.
type Packed struct{ ID int }

// Shipped is the shop's second and final report for an order.
type Shipped struct{ ID int }

// Shop returns the props for a shop that sends its reports to the given actor.
type Shop func(reports *actor.PID) *actor.Props

// TestShop checks that a shop follows its contract. For each order, the shop sends Packed
// and then Shipped, each within half a second and with itself as the sender. It sends
// nothing else. A failure message must name the report that was missing or wrong.
func TestShop(t *testing.T, system *actor.System, shop Shop) {
	probe := testkit.NewProbe(t, system)
	pid := system.Spawn(shop(probe.PID()))
	for id := 7; id < 9; id++ {
		probe.Send(pid, Order{ID: id})
		require.Equal(t, Packed{ID: id}, testkit.Expect[Packed](probe))
		require.True(t, pid.Equal(probe.Sender()), "sender is %v, want the shop", probe.Sender())
		require.Equal(t, Shipped{ID: id}, testkit.Expect[Shipped](probe))
		require.True(t, pid.Equal(probe.Sender()), "sender is %v, want the shop", probe.Sender())
	}
	probe.ExpectNothing(time.Second)
}
