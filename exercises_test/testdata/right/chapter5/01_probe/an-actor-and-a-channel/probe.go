// Package probe is the exercise Probe.
package probe

import (
	"fmt"
	"testing"
	"time"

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

// TestShop checks that a shop follows its contract.
func TestShop(t *testing.T, system *actor.System, shop Shop) {
	heard := make(chan string, 100)
	customer := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case Packed, Shipped:
			heard <- fmt.Sprintf("%T %v by %v", m, m, ctx.Sender())
		}
	}))
	pid := system.Spawn(shop(customer))
	next := func() string {
		select {
		case report := <-heard:
			return report
		case <-time.After(550 * time.Millisecond):
			return "nothing"
		}
	}
	for id := range 3 {
		system.Send(pid, Order{ID: id + 1})
		for _, kind := range []string{"probe.Packed", "probe.Shipped"} {
			if got, want := next(), fmt.Sprintf("%s {%d} by %v", kind, id+1, pid); got != want {
				t.Fatalf("got %s, want %s", got, want)
			}
		}
	}
	if got := next(); got != "nothing" {
		t.Fatalf("got %s after the last order was shipped", got)
	}
}
