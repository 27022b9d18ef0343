package resale

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/chapters/capstone/payments"
)

const (
	seat  = 7
	price = 60_00
)

// Scenarios returns scenarios that pass on every resale service that keeps the rules, and that find the
// bugs in the others. It is called before every run, so its variables start afresh.
func Scenarios() []market.Scenario {
	return []market.Scenario{contested(), declined(), resold()}
}

// contested sends three rival requests after a purchase. Whether they find it pending or settled depends
// on the faults, but they must be rejected either way.
func contested() market.Scenario {
	return market.Scenario{
		Claim: "The first buyer gets the ticket and pays once, and the seller is paid once.",
		Run: func(ctx context.Context, c *market.Client) error {
			return errors.Join(
				accepted("ann's offer", c.Offer(ctx, "ann", seat, price)),
				accepted("bob's purchase", c.Buy(ctx, "bob", seat, price, "4242")),
				rejected("cy's purchase", c.Buy(ctx, "cy", seat, price, "4242")),
				rejected("ann's new price", c.Offer(ctx, "ann", seat, 2*price)),
				rejected("ann's withdrawal", c.Withdraw(ctx, "ann", seat)),
			)
		},
		Check: expect(outcome{Owner: "bob", BobPaid: price, AnnGot: price}),
	}
}

func declined() market.Scenario {
	return market.Scenario{
		Claim: "A declined card moves neither the ticket nor any money.",
		Run: func(ctx context.Context, c *market.Client) error {
			return errors.Join(
				accepted("ann's offer", c.Offer(ctx, "ann", seat, price)),
				accepted("bob's purchase", c.Buy(ctx, "bob", seat, price, payments.Declined)),
			)
		},
		Check: expect(outcome{Owner: "ann", Price: price}),
	}
}

// resold catches optional bugs, which need a second seat and a second sale.
func resold() market.Scenario {
	const otherSeat = 8
	return market.Scenario{
		Claim: "Each sale of a ticket pays its seller, and leaves the other seats alone.",
		Run: func(ctx context.Context, c *market.Client) error {
			return errors.Join(
				accepted("ann's offer", c.Offer(ctx, "ann", seat, price)),
				accepted("bob's purchase", c.Buy(ctx, "bob", seat, price, "4242")),
				accepted("ann's other offer", c.Offer(ctx, "ann", otherSeat, price)),
				accepted("bob's offer", onceSettled(func() error { return c.Offer(ctx, "bob", seat, price) })),
				accepted("cy's purchase", c.Buy(ctx, "cy", seat, price, "4242")),
			)
		},
		Check: func(ctx context.Context, c *market.Client) error {
			other, err := c.Lookup(ctx, otherSeat)
			if err != nil {
				return err
			}
			if other.GetCents() != price {
				return fmt.Errorf("the other seat costs %d, want %d", other.GetCents(), price)
			}
			return expect(outcome{Owner: "cy", BobPaid: price, CyPaid: price, AnnGot: price})(ctx, c)
		},
	}
}

// onceSettled repeats a request that is rejected while a purchase is pending. It waits before the
// first attempt too, because every request adds runs to the search.
func onceSettled(request func() error) (err error) {
	for wait := 4 * time.Second; wait < 2*market.SettleWithin; wait *= 2 {
		<-time.After(wait)
		if err = request(); !market.Rejected(err) {
			break
		}
	}
	return err
}

func accepted(request string, err error) error {
	if err != nil {
		return fmt.Errorf("%s failed: %w", request, err)
	}
	return nil
}

func rejected(request string, err error) error {
	switch {
	case err == nil:
		return fmt.Errorf("%s was accepted", request)
	case market.Rejected(err):
		return nil
	}
	return fmt.Errorf("%s got no answer: %w", request, err)
}

// An outcome is the ticket and all the money that a scenario can move.
type outcome struct {
	Owner, Buyer                   string
	Price, BobPaid, CyPaid, AnnGot int64
}

func expect(want outcome) func(context.Context, *market.Client) error {
	return func(ctx context.Context, c *market.Client) error {
		t, err := c.Lookup(ctx, seat)
		if err != nil {
			return err
		}
		got := outcome{Owner: t.GetOwner(), Buyer: t.GetBuyer(), Price: t.GetCents(), BobPaid: c.Charged("bob"), CyPaid: c.Charged("cy")}
		if got.AnnGot, err = c.Balance(ctx, "ann"); err != nil || got == want {
			return err
		}
		return fmt.Errorf("got %+v, want %+v", got, want)
	}
}
