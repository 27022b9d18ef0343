// Package probe is the exercise Probe: testing an actor with a test probe.
package probe

import (
	"testing"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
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
	t.Fatal(todo.Error("5.1"))
}
