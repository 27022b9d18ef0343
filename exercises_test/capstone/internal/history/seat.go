package history

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/theater"
)

// A seat is the part of a history that concerns one seat of one show.
type seat struct {
	show          string
	number        int32
	holdFor, late time.Duration

	books     []Call // those that weren't rejected
	buys      []Call
	sightings []sighting // in the order in which their calls started
}

// A sighting is what the answer to a call reveals about a seat.
type sighting struct {
	Call

	fact     fact
	customer string
	status   theater.Status // FREE if the seat is free or its status wasn't revealed
}

type fact int

const (
	free     fact = iota
	taken         // by anyone
	takenBy       // by the sighting's customer
	notTheir      // free, or taken by someone other than the sighting's customer
)

// seats splits h by seat. It includes every seat that was ordered or seen.
func (h History) seats() []*seat {
	var all []*seat
	calls := h.operations()
	for _, c := range calls {
		numbers := []int32{c.order().GetSeat(), c.Seat().GetNumber()}
		for _, s := range c.SeatMap().GetTaken() {
			numbers = append(numbers, s.GetNumber())
		}
		for _, n := range numbers {
			if n != 0 && !slices.ContainsFunc(all, func(s *seat) bool { return s.show == c.Identity && s.number == n }) {
				all = append(all, &seat{show: c.Identity, number: n, holdFor: h.HoldFor, late: h.Late})
			}
		}
	}
	for _, s := range all {
		for _, c := range calls {
			if c.Identity == s.show && (c.Answered() || c.Method == Buy) {
				s.add(c)
			}
		}
	}
	return all
}

// add records what c has to do with the seat.
func (s *seat) add(c Call) {
	see := func(f fact, customer string, status theater.Status) {
		s.sightings = append(s.sightings, sighting{c, f, customer, status})
	}
	wanted, got := c.order().GetSeat(), c.Seat()
	switch {
	case c.Method == Seats && c.Err == nil:
		listed := c.SeatMap().GetTaken()
		i := slices.IndexFunc(listed, func(t *theater.Seat) bool {
			return t.GetNumber() == s.number && t.GetStatus() != theater.Status_FREE
		})
		if i < 0 {
			see(free, "", theater.Status_FREE)
		} else {
			see(takenBy, listed[i].GetCustomer(), listed[i].GetStatus())
		}
	case c.Method == Book && got.GetNumber() == s.number:
		s.books = append(s.books, c)
		see(free, "", theater.Status_FREE)
	case c.Method == Book && (wanted == s.number || wanted == 0 && (c.Err != nil || got.GetNumber() > s.number)):
		see(taken, "", theater.Status_FREE)
	case c.Method == Buy && wanted == s.number:
		s.buys = append(s.buys, c)
		if c.Err == nil && got.GetStatus() != theater.Status_FREE {
			see(takenBy, c.order().GetCustomer(), got.GetStatus())
		} else if c.rejected() && !c.badCard() { // a declined card may be the reason for the rejection
			see(notTheir, c.order().GetCustomer(), theater.Status_FREE)
		}
	}
}

// allows reports whether the seat can have been the customer's.
func (g sighting) allows(customer string) bool {
	return g.fact == taken || g.fact == takenBy && g.customer == customer || g.fact == notTheir && g.customer != customer
}

// skipped reports whether g is an order for any seat that passed over this one.
func (g sighting) skipped() bool { return g.fact == taken && g.order().GetSeat() == 0 }

func (g sighting) String() string {
	if g.skipped() {
		return "skipped by an order for the lowest free seat"
	}
	switch g.fact {
	case free:
		return "free"
	case taken:
		return "taken"
	case notTheir:
		return "not held for " + g.customer
	default:
		return fmt.Sprintf("%v for %s", g.status, cmp.Or(g.customer, "nobody"))
	}
}

// check returns the first sighting's violation, if any, and when it was seen.
func (s *seat) check() (*Violation, time.Duration) {
	var sold *sighting
	for _, g := range s.sightings {
		if sold != nil && sold.End < g.Start && (!g.allows(sold.customer) || g.fact == takenBy && g.status != theater.Status_SOLD) {
			return s.violation(StaysSold, sold.customer, "was sold to "+sold.customer+", and was later", g, *sold), g.End
		}
		if v := s.checkSighting(g); v != nil {
			return v, g.End
		}
		if sold == nil && g.status == theater.Status_SOLD {
			sold = &g
		}
	}
	return nil, 0
}

func (s *seat) checkSighting(g sighting) *Violation {
	for _, buy := range s.buys {
		if customer := buy.order().GetCustomer(); buy.End < g.Start && !g.allows(customer) && s.mustComplete(buy) {
			return s.violation(Completes, customer, "was bought by "+customer+", and was later", g)
		}
	}
	for _, book := range s.books {
		customer := book.order().GetCustomer()
		if book.End < g.Start && g.End < book.Start+s.holdFor && !g.allows(customer) && !s.mayBeDeclined(customer, book.Start, g.End) {
			return s.violation(HoldLasts, customer, fmt.Sprintf("was held for %s for %v, but after %v it was",
				customer, s.holdFor, (g.End-book.Start).Round(time.Millisecond)), g)
		}
	}
	if (g.fact == taken || g.fact == takenBy) && !slices.ContainsFunc(s.books, func(book Call) bool { return s.explains(book, g) }) {
		return s.unjustified(g)
	}
	return nil
}

// unjustified describes g, which found the seat taken although no current hold or purchase explains that.
func (s *seat) unjustified(g sighting) *Violation {
	var book *Call
	for _, c := range s.books {
		if c.End < g.Start {
			book = &c
		}
	}
	var freed []sighting // the last one that found the seat free since it was booked
	for _, f := range s.sightings {
		if f.fact == free && f.Method == Seats && f.End <= g.Start && (book == nil || book.End < f.Start) {
			freed = []sighting{f}
		}
	}
	switch {
	case book != nil && freed == nil && g.allows(book.customer()) && g.status <= theater.Status_HELD:
		age := (g.Start - book.End).Round(time.Millisecond)
		const how = "was held for %s for %v. After %v, the hold was %v overdue, but the seat was"
		return s.violation(Expires, book.customer(), fmt.Sprintf(how, book.customer(), s.holdFor, age, age-s.holdFor), g)
	case g.skipped():
		return s.violation(Lowest, g.customer, "had no current hold or purchase, but was", g, freed...)
	}
	return s.violation(Justified, g.customer, "had no current hold or purchase to explain why it was", g, freed...)
}

// mayBeDeclined reports whether the customer may have started to pay with a bad card between two times.
func (s *seat) mayBeDeclined(customer string, from, to time.Duration) bool {
	return slices.ContainsFunc(s.buys, func(c Call) bool {
		return c.badCard() && c.order().GetCustomer() == customer && c.Start <= to && c.by() >= from
	})
}

// mustComplete reports whether buy was accepted, and can't have been a second click on a purchase with a bad card.
func (s *seat) mustComplete(buy Call) bool {
	var booked time.Duration
	for _, book := range s.books {
		if book.End < buy.Start {
			booked = max(booked, book.Start)
		}
	}
	return buy.Err == nil && !s.mayBeDeclined(buy.order().GetCustomer(), booked, buy.End)
}

// explains reports whether book, or a purchase that followed it, can be why g found the seat taken.
func (s *seat) explains(book Call, g sighting) bool {
	customer, expired := book.order().GetCustomer(), book.End+s.holdFor+cmp.Or(s.late, never)
	if book.Start > g.End || !g.allows(customer) {
		return false
	}
	return g.Start <= expired && g.status <= theater.Status_HELD || slices.ContainsFunc(s.buys, func(buy Call) bool {
		return buy.order().GetCustomer() == customer && (buy.badCard() || !buy.rejected()) &&
			buy.by() >= book.Start && buy.Start <= min(expired, g.End)
	})
}

// last returns the latest sighting.
func (s *seat) last() sighting { return s.sightings[len(s.sightings)-1] }

// audit checks the seat's final state.
func (s *seat) audit() *Violation {
	if g := s.last(); g.fact != free && g.status != theater.Status_SOLD {
		return s.violation(Finishes, g.customer, "was, long after the last request and the last fault, still", g)
	}
	return nil
}

// violation describes g. Its steps are the given sightings, and the orders since the seat's last two bookings.
func (s *seat) violation(invariant, customer, how string, g sighting, earlier ...sighting) *Violation {
	v := &Violation{Invariant: invariant, Happened: fmt.Sprintf("Seat %d at %s %s %v.", s.number, s.show, how, g), Customer: customer}
	books := slices.DeleteFunc(slices.Clone(s.books), func(c Call) bool { return c.Start > g.End })
	books = books[max(len(books)-2, 0):]
	for _, c := range slices.Concat(books, s.buys) {
		if c.Start <= g.End && !c.rejected() && (len(books) == 0 || c.Start >= books[0].Start) {
			v.Steps = append(v.Steps, c.step())
		}
	}
	for _, g := range append(earlier, g) {
		step := g.step()
		if g.Method == Seats {
			step.Text = fmt.Sprintf("the seat map of %s: seat %d is %v", s.show, s.number, g)
		}
		if !slices.Contains(v.Steps, step) {
			v.Steps = append(v.Steps, step)
		}
	}
	return v
}
