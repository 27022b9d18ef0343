package state

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Store keeps what virtual actors must not forget. Packages memory, sqlite and
// postgres have one each; whoever writes another tests it with statetest.TestStore.
//
// Its methods may be called concurrently, and return when ctx ends at the latest.
// An error that Is actor.ErrNotDelivered says that nothing was changed; after any
// other it may have been.
type Store interface {
	// Load returns what is stored of id; the zero Record if that is nothing. Unless
	// token is zero, it is an ErrStale if a later one has been seen for id, and from
	// then on no change of id with an older one is made.
	Load(ctx context.Context, id cluster.Identity, token actor.Token) (Record, error)
	// Save makes c durable, all of it or nothing. It is an ErrStale if c was not made
	// from the version that is stored, or if its token is older than one that has been
	// seen. A copy of the change that was made last is not made again, and is no error.
	Save(ctx context.Context, c *Change) error
	// Journal returns the events of id after that version of it, in order, the first
	// most of them at most.
	Journal(ctx context.Context, id cluster.Identity, after uint64, limit int) ([]Event, error)
	// Feed returns the events of all identities of a kind after that position, in the
	// order of their positions, the first most of them at most. No event appears later
	// at a position before one that was returned.
	Feed(ctx context.Context, kind string, after uint64, limit int) ([]Event, error)
	// Due returns the appointments of a slot whose Wake is not after the given time, the
	// earliest first, and most of them at most.
	Due(ctx context.Context, slot int, until time.Time, limit int) ([]Appointment, error)
	// Settle replaces appointments by later ones, or removes those whose At is zero. One
	// that was made anew meanwhile, with another Serial, stays as it is.
	Settle(ctx context.Context, reminders []Appointment) error
}

var (
	// ErrStale says that a change came too late: another activation of the identity
	// has begun or saved since. It Is actor.ErrNotDelivered.
	ErrStale = fmt.Errorf("%w: another activation has taken over what is stored", actor.ErrNotDelivered)
	// ErrRefused says that the store does not take that, however often it is tried. It
	// Is actor.ErrNotDelivered.
	ErrRefused = fmt.Errorf("%w: the store refuses it", actor.ErrNotDelivered)
)

// Value is something as it is stored. The zero Value is nothing.
type Value struct {
	Type int    // the version of its type, from 1 on
	JSON []byte // in UTF-8
}

// Record is what is stored of an identity.
type Record struct {
	Version uint64 // grows with each change; 0: there was none
	State   Value
	Taken   uint64 // the version that State is of: events that came later are not in it
	Changed time.Time
}

// Change is what an activation changes at one time.
type Change struct {
	ID      cluster.Identity
	Token   actor.Token // of the activation; zero where kinds are eventual
	Writer  uint64      // drawn for this change, below 1<<63: only a copy has the same
	From    uint64      // the version that it was made from
	Version uint64      // that it makes, later than From

	Keep         bool    // State stays what it is, and this one is not looked at
	State        Value   // from now on
	Events       []Value // their versions are From+1, From+2 and so on
	Appointments []Appointment
}

// Event is an entry of a journal.
type Event struct {
	ID       cluster.Identity
	Version  uint64 // of the identity, once this had happened
	Position uint64 // among all events of its kind, from 1 on, with gaps
	At       time.Time
	Value
}

// Appointment is a reminder as it is stored. Times are exact to the millisecond.
type Appointment struct {
	ID     cluster.Identity
	Name   string // an identity has one of each name
	Serial uint64 // drawn when it is made, below 1<<63
	Slot   int    // by whom it is looked after
	At     time.Time
	Every  time.Duration
	Each   bool      // also those that were missed
	Wake   time.Time // when it is to be looked at next
}
