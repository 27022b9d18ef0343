package crowd

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/theater"
)

// A Report is the result of an audit.
type Report struct {
	Sold       int      // seats that are sold
	SoldTwice  int      // seats that were promised to one customer and also went to another
	Unfinished int      // purchases that were accepted but never completed
	Lost       int64    // cents that customers paid and got nothing for
	Unpaid     int64    // value in cents of the seats and credit that have no payment
	Findings   []string // one sentence per violation; empty if the books balance

	Shows      map[string]*theater.SeatMap // the seat maps that were audited
	Unbalanced []Account                   // the customers whose money doesn't add up
}

// An Account is what a customer has paid and what they have, in cents.
type Account struct {
	Customer           string
	Deposited, Charged int64
	Credit, Seats      int64
}

func (r Report) String() string {
	return fmt.Sprintf("sold: %d, sold twice: %d, unfinished: %d, money lost: %s, unpaid: %s",
		r.Sold, r.SoldTwice, r.Unfinished, Dollars(r.Lost), Dollars(r.Unpaid))
}

// Dollars formats an amount given in cents.
func Dollars(cents int64) string { return fmt.Sprintf("$%.2f", float64(cents)/100) }

// Audit compares what the client was promised, and what the payment provider charged, with
// the seat maps and wallets. Call it when no purchase is in progress. It checks that every
// accepted purchase got its seat, and that for each customer
//
//	deposits + card charges = wallet balance + price × seats
func (c *Client) Audit(ctx context.Context, charged map[string]int64) (Report, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := Report{Shows: map[string]*theater.SeatMap{}}
	paid, has, credit := maps.Clone(c.deposited), map[string]int64{}, map[string]int64{}
	for _, show := range slices.Sorted(maps.Keys(c.promised)) {
		seats, err := c.Seats(ctx, show)
		if err != nil {
			return r, fmt.Errorf("reading the seats of %s: %w", show, err)
		}
		r.Shows[show] = seats
		for _, customer := range r.checkSeats(show, seats, c.promised[show]) {
			has[customer] += theater.Price
			paid[customer] += 0 // audit the customer even if they paid nothing
		}
	}
	for customer := range c.deposited {
		balance := new(theater.Money)
		if err := c.do(ctx, "Wallet/Balance", customer, new(emptypb.Empty), balance); err != nil {
			return r, fmt.Errorf("reading the balance of %s: %w", customer, err)
		}
		credit[customer] = balance.GetCents()
		has[customer] += balance.GetCents()
	}
	for customer, cents := range charged {
		paid[customer] += cents
	}
	for _, customer := range slices.Sorted(maps.Keys(paid)) {
		if difference := paid[customer] - has[customer]; difference != 0 {
			r.Lost += max(difference, 0)
			r.Unpaid += max(-difference, 0)
			r.Unbalanced = append(r.Unbalanced, Account{Customer: customer, Deposited: c.deposited[customer],
				Charged: charged[customer], Credit: credit[customer], Seats: has[customer] - credit[customer]})
			r.add("%s paid %s, but has %s in seats and credit", customer, Dollars(paid[customer]), Dollars(has[customer]))
		}
	}
	return r, nil
}

// checkSeats audits one show, and returns the owner of each seat that is sold.
func (r *Report) checkSeats(show string, seats *theater.SeatMap, promised map[int32][]string) map[int32]string {
	owners, paying := map[int32]string{}, map[int32]bool{}
	for _, s := range seats.GetTaken() {
		paying[s.GetNumber()] = s.GetStatus() == theater.Status_PAYING
		if s.GetStatus() == theater.Status_SOLD {
			owners[s.GetNumber()] = s.GetCustomer()
			r.Sold++
		}
	}
	for seat := int32(1); seat <= theater.House; seat++ {
		buyers := slices.Clone(promised[seat])
		if owners[seat] != "" {
			buyers = append(buyers, owners[seat])
		}
		slices.Sort(buyers)
		switch buyers = slices.Compact(buyers); {
		case len(buyers) > 1:
			r.SoldTwice++
			r.add("seat %d of %s was sold to both %s and %s", seat, show, buyers[0], buyers[1])
		case paying[seat] || len(buyers) == 1 && owners[seat] == "":
			r.Unfinished++
			r.add("the purchase of seat %d of %s was accepted but never completed", seat, show)
		}
	}
	return owners
}

func (r *Report) add(format string, args ...any) {
	r.Findings = append(r.Findings, fmt.Sprintf(format, args...))
}
