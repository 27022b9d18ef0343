package resale

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/chapters/capstone/payments"
)

// Scenarios lets the requests race, and derives the expected outcome from their answers.
func Scenarios() []market.Scenario {
	return []market.Scenario{race("4242", "bob", "cy", "ann"), race(payments.Declined, "bob")}
}

// race sends a request from each rival at once. Ann withdraws her offer, and the others buy.
func race(card string, rivals ...string) market.Scenario {
	const seat, price = 8, 25_00
	answers := make([]error, len(rivals))
	return market.Scenario{
		Claim: "Exactly one rival wins, and only a good card moves the ticket and the money.",
		Run: func(ctx context.Context, c *market.Client) error {
			err := c.Offer(ctx, "ann", seat, price)
			var all sync.WaitGroup
			for i, rival := range rivals {
				all.Go(func() {
					if rival != "ann" {
						answers[i] = c.Buy(ctx, rival, seat, price, card)
						return
					}
					<-time.After(100 * time.Millisecond) // without faults, a buyer must win, or no payment is explored
					answers[i] = c.Withdraw(ctx, rival, seat)
				})
			}
			all.Wait()
			return err
		},
		Check: func(ctx context.Context, c *market.Client) error {
			winners, owner, income := 0, "ann", int64(0)
			for i, rival := range rivals {
				var paid int64
				if answers[i] == nil {
					winners++
					if rival != "ann" && card != payments.Declined {
						owner, paid, income = rival, price, price
					}
				}
				if c.Charged(rival) != paid {
					return fmt.Errorf("%s paid %d, want %d", rival, c.Charged(rival), paid)
				}
			}
			if winners != 1 {
				return fmt.Errorf("the answers were %v, want one winner", answers)
			}
			if t, err := c.Lookup(ctx, seat); err != nil || t.GetOwner() != owner || t.GetBuyer() != "" {
				return fmt.Errorf("Lookup = %v, %v; want the owner %s", t, err, owner)
			}
			if balance, err := c.Balance(ctx, "ann"); err != nil || balance != income {
				return fmt.Errorf("Balance = %d, %v; want %d", balance, err, income)
			}
			return nil
		},
	}
}
