// Package probe is the exercise Probe.
package probe

import (
	"testing"
	"time"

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

// TestShop checks that a shop follows its contract.
func TestShop(t *testing.T, system *actor.System, shop Shop) {
	probe := testkit.NewTestProbe()
	system.Spawn(probe.Props())
	pid := system.Spawn(shop(probe.PID()))
	for _, id := range []int{1, 2, 3} {
		probe.Request(pid, Order{ID: id})
		for _, want := range []any{Packed{ID: id}, Shipped{ID: id}} {
			got, err := probe.GetNextMessage(600 * time.Millisecond)
			if err != nil {
				t.Fatalf("no %T for order %d: %v", want, id, err)
			}
			if got != want {
				t.Fatalf("got %T%v, want %T%v", got, got, want, want)
			}
			if !pid.Equal(probe.Sender()) {
				t.Fatalf("%T is from %v, want it from the shop", want, probe.Sender())
			}
		}
	}
	if err := probe.ExpectNoMessage(time.Second); err != nil {
		t.Fatal(err)
	}
}
