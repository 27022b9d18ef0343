// Package probe is the exercise Probe.
package probe

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
	"github.com/stretchr/testify/require"
)

// Order is the message that places an order with a shop.
type Order struct{ ID int }

// Packed is the shop's first report for an order.
type Packed struct{ ID int }

// Shipped is the shop's second and final report for an order.
type Shipped struct{ ID int }

// Shop returns the props for a shop that sends its reports to the given actor.
type Shop func(reports *actor.PID) *actor.Props

// TestShop checks that a shop follows its contract.
func TestShop(t *testing.T, system *actor.System, shop Shop) {
	probe := testkit.NewProbe(t, system)
	pid := system.Spawn(shop(probe.PID()))
	for id := range 2 {
		probe.Send(pid, Order{ID: id})
		require.Equal(t, id, testkit.Expect[Packed](probe).ID)
		require.True(t, pid.Equal(probe.Sender()), "the sender must be the shop")
		require.Equal(t, id, testkit.Expect[Shipped](probe).ID)
		require.True(t, pid.Equal(probe.Sender()), "the sender must be the shop")
		probe.ExpectNothing(time.Second)
	}
}
