package planning

import "time"

// This file limits the cost of reservations. A receiver that is always busy would find every permit taken by the time that it answers.
// The planner therefore reserves one for it, which stays unused meanwhile.

const (
	// maxReservation limits the wait for a receiver that may have hung.
	maxReservation = 2 * time.Minute
	// permitsPerReservation makes reservations leave at most a tenth of a limit unused.
	permitsPerReservation = 10
)

// A reservationBudget limits the reservations within one limit, which is a method's or a group's. The zero value allows one.
type reservationBudget struct {
	inProgress int       // reservations in progress
	notBefore  time.Time // none begins before this
}

// allows reports whether a limit with the given number of permits can afford another reservation.
func (b *reservationBudget) allows(now time.Time, permits int) bool {
	return b.inProgress < max(permits/permitsPerReservation, 1) && !now.Before(b.notBefore)
}

// endReservation ends a reservation that has lasted for the given time. In a limit with fewer than permitsPerReservation permits, one
// permit is more than a tenth, so the next reservation must wait until the average is a tenth again.
func (b *reservationBudget) endReservation(now time.Time, lasted time.Duration, permits int) {
	b.inProgress--
	cycle := lasted * permitsPerReservation / time.Duration(permits) // from the start of one reservation to that of the next
	b.notBefore = now.Add(cycle - lasted)
}
