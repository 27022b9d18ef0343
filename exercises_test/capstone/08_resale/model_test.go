package resale_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/chapters/capstone/payments"
)

// A request is one call of Offer, Withdraw or Buy for some seat. Once sent, it also has its answer.
type request struct {
	method, customer string
	cents            int64
	card             string

	start, end time.Time
	err        error
}

func offer(customer string, cents int64) request {
	return request{method: "Offer", customer: customer, cents: cents}
}

func withdraw(customer string) request { return request{method: "Withdraw", customer: customer} }

func buy(customer string, cents int64, card string) request {
	return request{method: "Buy", customer: customer, cents: cents, card: card}
}

func (r request) send(ctx context.Context, c *market.Client, seat int32) request {
	r.start = time.Now()
	switch r.method {
	case "Offer":
		r.err = c.Offer(ctx, r.customer, seat, r.cents)
	case "Withdraw":
		r.err = c.Withdraw(ctx, r.customer, seat)
	default:
		r.err = c.Buy(ctx, r.customer, seat, r.cents, r.card)
	}
	r.end = time.Now()
	return r
}

func (r request) answered() bool { return r.err == nil || market.Rejected(r.err) }

func (r request) answer() string {
	switch {
	case r.err == nil:
		return "accepted"
	case r.answered():
		return status.Code(r.err).String()
	}
	text, _, _ := strings.Cut(r.err.Error(), "; register ") // the library's advice doesn't apply to a learner, who has Messages
	return text
}

func (r request) String() string {
	text := fmt.Sprintf("%s by %q", r.method, r.customer)
	if r.method != "Withdraw" {
		text += " at " + crowd.Dollars(r.cents)
	}
	if r.card != "" {
		text += fmt.Sprintf(" with card %q", r.card)
	}
	return text + ": " + r.answer()
}

// A ticket is the state of a seat according to the rules.
type ticket struct {
	owner       string
	cents       int64
	buyer, card string
}

func ticketOf(t *market.Ticket) ticket {
	return ticket{owner: t.GetOwner(), cents: t.GetCents(), buyer: t.GetBuyer()}
}

func (t ticket) String() string {
	text := t.owner + " owns the ticket"
	if t.cents != 0 {
		text += ", on offer at " + crowd.Dollars(t.cents)
	}
	if t.buyer != "" {
		text += ", with a pending purchase by " + t.buyer
	}
	return text
}

// after returns the ticket after a well-formed request, and whether the rules accept the request.
func (t ticket) after(r request) (next ticket, accepted bool) {
	switch {
	case t.buyer != "":
	case r.method == "Offer" && r.customer == t.owner:
		return ticket{owner: t.owner, cents: r.cents}, true
	case r.method == "Withdraw" && r.customer == t.owner && t.cents != 0:
		return ticket{owner: t.owner}, true
	case r.method == "Buy" && r.customer != t.owner && t.cents != 0 && r.cents == t.cents:
		return ticket{t.owner, t.cents, r.customer, r.card}, true
	}
	return t, false
}

// explain searches for an order of the requests that leads from t to the settled ticket end, with the
// answers that they got. It returns the tickets that were paid for on the way.
func (t ticket) explain(requests []request, end ticket) (sales []ticket, ok bool) {
	if t.buyer != "" { // a purchase may settle at any moment
		settled, sold := ticket{owner: t.buyer}, []ticket{t}
		if t.card == payments.Declined {
			settled, sold = ticket{owner: t.owner, cents: t.cents}, nil
		}
		if sales, ok := settled.explain(requests, end); ok {
			return append(sold, sales...), true
		}
	}
	for i, r := range requests {
		next, accepted := t.after(r)
		if accepted != (r.err == nil) || slices.ContainsFunc(requests, func(other request) bool { return other.end.Before(r.start) }) {
			continue
		}
		if sales, ok := next.explain(slices.Delete(slices.Clone(requests), i, i+1), end); ok {
			return sales, true
		}
	}
	return nil, len(requests) == 0 && t.buyer == "" && t == end
}

// books holds what each customer has paid by card and has in their wallet, in cents.
type books struct{ paid, credit [len(customers)]int64 }

var customers = [...]string{"ann", "bob", "cy"}

func readBooks(ctx context.Context, c *market.Client) (b books, err error) {
	for i, customer := range customers {
		b.paid[i] = c.Charged(customer)
		if b.credit[i], err = c.Balance(ctx, customer); err != nil {
			return b, fmt.Errorf("reading the balance of %s: %w", customer, err)
		}
	}
	return b, nil
}

// with returns the books after the given sales.
func (b books) with(sales ...ticket) books {
	for _, s := range sales {
		b.paid[slices.Index(customers[:], s.buyer)] += s.cents
		b.credit[slices.Index(customers[:], s.owner)] += s.cents
	}
	return b
}

// without subtracts the card charges in start.
func (b books) without(start books) books {
	for i := range customers {
		b.paid[i] -= start.paid[i]
	}
	return b
}

func (b books) String() string {
	text := ""
	for i, customer := range customers {
		if b.paid[i] != 0 {
			text += fmt.Sprintf("; %s has paid %s", customer, crowd.Dollars(b.paid[i]))
		}
		if b.credit[i] != 0 {
			text += fmt.Sprintf("; %s has received %s", customer, crowd.Dollars(b.credit[i]))
		}
	}
	if text == "" {
		return "no money has moved"
	}
	return text[len("; "):]
}

// eventually calls done, with growing pauses, and reports whether it returned true within [market.SettleWithin].
func eventually(done func() bool) bool {
	deadline := time.Now().Add(market.SettleWithin)
	for pause := 250 * time.Millisecond; !done(); pause *= 2 {
		if !time.Now().Before(deadline) {
			return false
		}
		<-time.After(min(pause, time.Until(deadline)))
	}
	return true
}

// await is like [eventually], and returns the last result of check.
func await(check func() error) (err error) {
	eventually(func() bool { err = check(); return err == nil })
	return err
}
