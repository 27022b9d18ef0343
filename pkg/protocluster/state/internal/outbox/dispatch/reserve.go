package dispatch

import "time"

const (
	// maxReservation limits the wait for a receiver that may have hung.
	maxReservation = 2 * time.Minute
	// reservedShare is the inverse of the share of a limit that reservations may leave unused.
	reservedShare = 10
)

// A budget limits the reservations within one limit, which is a method's or a group's. A reservation keeps a place free until a busy
// receiver has answered. The zero value allows one.
type budget struct {
	open int       // reservations in progress
	next time.Time // none begins before this
}

// allows reports whether a limit with the given number of places can afford another reservation.
func (b *budget) allows(now time.Time, places int) bool {
	return b.open < max(places/reservedShare, 1) && !now.Before(b.next)
}

// end ends a reservation that has lasted for d. If one place is more than the share, a pause makes up for that.
func (b *budget) end(now time.Time, d time.Duration, places int) {
	b.open--
	b.next = now.Add(d*reservedShare/time.Duration(places) - d)
}
