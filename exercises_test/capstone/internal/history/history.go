package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/theater"
)

// The invariants, as a [Violation] names them.
const (
	Answers    = "Every valid request gets the answer that the contract gives it."
	Repeats    = "A repeat of an idempotency key gets the original reply."
	HoldLasts  = "A seat stays with its holder until the hold ends or a card is declined."
	Justified  = "A seat is taken only by a current hold or by its holder's purchase."
	Lowest     = "An order for seat 0 gets the free seat with the lowest number."
	Expires    = "An unpaid hold ends when its time is up."
	Completes  = "An accepted purchase with a good card ends with the seat sold to the buyer."
	StaysSold  = "A seat that is sold stays sold."
	Finishes   = "Every hold ends, and every purchase finishes."
	NoDebt     = "A wallet's balance is never negative."
	BooksAddUp = "For each customer, deposits + card charges = wallet balance + price × seats."
)

// A History is what the customers of a box office have seen. Every call is a valid request.
type History struct {
	Calls   []Call // in the order in which they ended
	HoldFor time.Duration
	// Late is how much longer than HoldFor a hold may last. Zero means no limit, as under faults.
	Late time.Duration
}

// A Violation is a broken invariant, with the calls that show it.
type Violation struct {
	Invariant string
	Happened  string
	Steps     []Step
	Customer  string // the affected customer, or "" if unknown
}

// AboutMoney reports whether the customer's money is wrong.
func (v *Violation) AboutMoney() bool { return v.Invariant == NoDebt || v.Invariant == BooksAddUp }

// A Step is one line of a [Violation]'s evidence.
type Step struct {
	At   time.Duration
	Text string
}

func (c Call) step() Step { return Step{c.Start, c.String()} }

// Check returns the first violation of an invariant that must hold at all times, or nil.
func (h History) Check() *Violation {
	if v := h.checkReplies(); v != nil {
		return v
	}
	var first *Violation
	var at time.Duration
	for _, s := range h.seats() {
		if v, when := s.check(); v != nil && (first == nil || when < at) {
			first, at = v, when
			if v.Invariant == HoldLasts || v.Invariant == Completes || v.Invariant == StaysSold {
				v.Steps = append(v.Steps, h.declines(v.Customer, s, when)...)
			}
		}
	}
	return first
}

func (h History) checkReplies() *Violation {
	originals := map[string]Call{}
	for _, c := range h.Calls {
		original, repeated := originals[c.Key]
		switch {
		case !plausible(c):
			v := &Violation{Invariant: Answers, Happened: "A valid request got the wrong answer: " + c.Answer() + ".",
				Steps: []Step{c.step()}, Customer: c.customer()}
			if c.Err != nil {
				v.Happened = fmt.Sprintf("A valid request failed: %v.", c.Err)
			}
			return v
		case c.Cents() < 0:
			return &Violation{NoDebt, fmt.Sprintf("The balance of %s was %s.", c.Identity, crowd.Dollars(c.Cents())),
				append(h.spending(c.Identity, c.End), c.step()), c.Identity}
		case !repeated && c.Answered():
			originals[c.Key] = c
		case c.Answered() && c.Answer() != original.Answer():
			return &Violation{Invariant: Repeats, Happened: "The same request, with the same key, got two different replies.",
				Steps: []Step{original.step(), c.step()}, Customer: c.customer()}
		}
	}
	return nil
}

// plausible reports whether a box office could give c's answer in any state.
func plausible(c Call) bool {
	order, seat := c.order(), c.Seat()
	switch {
	case c.Method == Buy && !c.Answered():
		return true // the customer learns the outcome from the seat map
	case c.Err != nil:
		return order != nil && c.Answer() == "FailedPrecondition"
	case c.Method == Book:
		return seat.GetStatus() == theater.Status_HELD && seat.GetCustomer() == order.GetCustomer() &&
			seat.GetNumber() == cmp.Or(order.GetSeat(), max(seat.GetNumber(), 1))
	}
	return true
}

// operations returns the calls without the repeats of their keys, in the order in which they started.
func (h History) operations() []Call {
	seen := map[string]bool{}
	calls := slices.Clone(h.Calls)
	slices.SortStableFunc(calls, func(a, b Call) int { return cmp.Compare(a.Start, b.Start) })
	return slices.DeleteFunc(calls, func(c Call) bool {
		repeated := seen[c.Key]
		seen[c.Key] = true
		return repeated
	})
}

// spending returns the calls that may have changed a customer's money up to the given time.
func (h History) spending(customer string, until time.Duration) (steps []Step) {
	for _, c := range h.operations() {
		buys := c.Method == Buy && c.order().GetCustomer() == customer && !c.rejected()
		if c.Start <= until && (buys || c.Method == Deposit && c.Identity == customer) {
			steps = append(steps, c.step())
		}
	}
	return steps
}

// declines returns the customer's last purchases of other seats with a bad card, up to the given time. Undoing one of
// them may have freed s too.
func (h History) declines(customer string, s *seat, until time.Duration) (steps []Step) {
	for _, c := range h.operations() {
		other := c.Identity != s.show || c.order().GetSeat() != s.number
		if c.Method == Buy && c.badCard() && other && c.customer() == customer && c.Start <= until {
			steps = append(steps, c.step())
		}
	}
	return steps[max(len(steps)-3, 0):]
}

// elsewhere returns the purchases that the last holder of s made of the same seat number at other shows.
func (h History) elsewhere(s *seat) (steps []Step) {
	for _, c := range h.operations() {
		same := c.order().GetSeat() == s.number && c.order().GetCustomer() == s.last().customer
		if c.Method == Buy && same && c.Identity != s.show && !c.rejected() {
			steps = append(steps, c.step())
		}
	}
	return steps
}

// Audit returns the first violation of an invariant that must hold once all work has finished, or
// nil. The last calls must have read every seat map and every wallet. The argument is what the
// provider has charged each customer.
func (h History) Audit(charged map[string]int64) *Violation {
	bought := map[string]int64{}
	for _, s := range h.seats() {
		if v := s.audit(); v != nil {
			v.Steps = append(v.Steps, h.elsewhere(s)...)
			return v
		}
		if last := s.last(); last.status == theater.Status_SOLD {
			bought[last.customer]++
		}
	}
	deposited, balances, customers := map[string]int64{}, map[string]int64{}, map[string]bool{}
	for _, c := range h.operations() {
		switch c.Method {
		case Deposit:
			deposited[c.Identity] += c.amount()
		case Balance:
			balances[c.Identity], customers[c.Identity] = c.Cents(), true
		default:
			customers[c.order().GetCustomer()] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(customers)) {
		if deposited[name]+charged[name] != balances[name]+theater.Price*bought[name] {
			return &Violation{BooksAddUp, fmt.Sprintf(
				"In the end, %s has paid %s in deposits and %s by card, but has %s in credit and %s in seats.",
				name, crowd.Dollars(deposited[name]), crowd.Dollars(charged[name]), crowd.Dollars(balances[name]),
				crowd.Dollars(theater.Price*bought[name])), h.spending(name, never), name}
		}
	}
	return nil
}
