//go:build integration

package browser_test

import (
	"fmt"
	"testing"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/tools/browser"
)

// TestBoxOffice buys seats at two shows, and expects the page to list them for their owner only.
func TestBoxOffice(t *testing.T) {
	b := openBoxOffice(t)
	buyTickets(b)
	b.save("boxoffice.png")
	value[bool](b, `(customer.value = 'bob', customer.onchange(), true)`)
	b.await("another customer to have no tickets", `owned.hidden`)
}

// openBoxOffice starts the sample application as the README does, and opens its page.
func openBoxOffice(t *testing.T) *tab {
	t.Helper()
	urls := startService(t, processtest.Build(t, root, "./solutions/capstone"))
	b := openTab(t, browser.Screen{Width: 1280, Height: 760})
	b.load(urls["api"])
	return b
}

// buyTickets buys three seats with the mouse, and waits until the page lists them. It ends at the first show.
func buyTickets(b *tab) {
	b.t.Helper()
	for _, ticket := range []struct{ show, seat int }{{2, 31}, {0, 90}, {0, 91}} {
		value[bool](b, fmt.Sprintf(`(document.querySelectorAll('nav button')[%d].click(), true)`, ticket.show))
		b.await("the seat map", `link.textContent === 'Live'`)
		seat := fmt.Sprintf(`seats.children[%d]`, ticket.seat-1)
		for _, status := range []string{"HELD", "SOLD"} {
			value[bool](b, `(`+seat+`.click(), true)`)
			b.await("the seat to be "+status, seat+`.className === '`+status+` mine'`)
		}
	}
	b.await("the tickets", `tickets.textContent === 'hamlet: 90, 91tosca: 31' && !owned.hidden`)
}
