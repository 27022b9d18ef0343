package state

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

// A Store persists the state, events and reminders of virtual actors. Packages memory,
// sqlite and postgres provide implementations, and package statetest tests new ones. A
// Store should also implement [Eraser], [ReminderFinder], [EffectStore], [WorkStore], [IndexStore] and [Pruner].
//
// Methods must be safe for concurrent use and must return once ctx is done. An error that
// matches [actor.ErrNotDelivered] means that nothing was changed. After any other error,
// the outcome is unknown.
type Store interface {
	// Load returns the record of id, or the zero Record if there is none. A nonzero token
	// fences earlier activations: Load returns ErrStale if it has seen a newer token for
	// id, and otherwise makes all later saves with an older token fail.
	Load(ctx context.Context, id cluster.Identity, token actor.Token) (Record, error)
	// Save applies c atomically and durably. It returns ErrStale if c.From is not the
	// stored version, or if the store has seen a newer token. Saving the most recent
	// change again has no effect and returns nil.
	Save(ctx context.Context, c *Change) error
	// Journal returns up to limit events of id whose version is greater than after, in
	// version order.
	Journal(ctx context.Context, id cluster.Identity, after uint64, limit int) ([]Event, error)
	// Feed returns up to limit events of a kind whose position is greater than after, in
	// position order. Once it has returned an event, no event may appear at an earlier
	// position.
	Feed(ctx context.Context, kind string, after uint64, limit int) ([]Event, error)
	// Due returns up to limit reminders in slot whose Wake is at or before until, earliest
	// first.
	Due(ctx context.Context, slot int, until time.Time, limit int) ([]Appointment, error)
	// Settle updates the At and Wake of the given reminders, and deletes those whose At is
	// zero. It skips a reminder that has been replaced by one with a different Serial.
	Settle(ctx context.Context, reminders []Appointment) error
}

// An Eraser is a [Store] that supports [Erase] and [EraseStored].
type Eraser interface {
	// Erase is like Store.Save, but first deletes the existing events and reminders of
	// c.ID in the same transaction. It must keep the version and the fencing token, and
	// must not reuse the positions of deleted events.
	Erase(ctx context.Context, c *Change) error
}

// A ReminderFinder is a [Store] that can look up a single reminder. Each reminder is looked
// up just before it is handled, in case it has been canceled. For other stores, this
// requires a slower search with Store.Due.
type ReminderFinder interface {
	// FindReminder returns the reminder of id with the given name, or the zero
	// Appointment if there is none.
	FindReminder(ctx context.Context, id cluster.Identity, name string) (Appointment, error)
}

var (
	// ErrStale means that another activation of the identity has started or saved in the
	// meantime. It matches [actor.ErrNotDelivered].
	ErrStale = storecall.ErrStale
	// ErrRefused means that an operation was rejected and that retrying it won't help. A store
	// must not use it for an outage, such as a rejected login or a missing table. It
	// matches [actor.ErrNotDelivered].
	ErrRefused = wire.ErrRefused
)

// A Value is an encoded state or event. The zero Value means that nothing is stored.
type Value struct {
	Type int    // type version, starting at 1
	JSON []byte // UTF-8
}

// A Record is the stored state of an identity.
type Record struct {
	Version uint64 // increases with each change; 0 if there has been none
	State   Value
	Taken   uint64 // version at which State was written; later events are not included
	Changed time.Time
	// Writer is the Change.Writer of the most recent change. Journals use it to detect
	// missing events, which they cannot do if a store leaves it zero.
	Writer uint64
}

// A Change is the set of updates that an activation saves in one transaction.
type Change struct {
	ID      cluster.Identity
	Token   actor.Token // fencing token of the activation; zero for eventual kinds
	Writer  uint64      // below 1<<63; identifies retries of this change, and must be stored exactly (see Record.Writer)
	From    uint64      // version that the change is based on
	Version uint64      // new version, greater than From
	Claimed bool        // the change is stale unless the record exists and has exactly this Token; set only for a [Pruner]

	Keep         bool          // ignore State and keep the stored state
	State        Value         // new state
	Events       []Value       // events with versions From+1, From+2, and so on
	Appointments []Appointment // reminders to set, or to delete if At is zero

	// These are set only if the store is an [EffectStore].
	Posted   []Message // messages to add to the outbox, in order
	Consumed []string  // IDs of messages to delete from the outbox
	Replies  []Reply   // replies to store, replacing any with the same key

	// Schedules is set only if the store is a [WorkStore]. Each replaces any with the same name.
	Schedules []Schedule

	// Indexes has an element for each index that the kind declares. See [IndexStore].
	Indexes []IndexKeys
}

// An Event is a journal entry.
type Event struct {
	ID       cluster.Identity
	Version  uint64 // version of the identity after this event
	Position uint64 // order among all events of the kind; starts at 1, may have gaps, and needs 64 bits after a restore or failover
	At       time.Time
	Value
}

// An Appointment is a stored reminder. Its times have millisecond precision.
type Appointment struct {
	ID     cluster.Identity
	Name   string // unique within the identity
	Serial uint64 // random number below 1<<63, chosen when the reminder is set
	Slot   int    // scheduler that delivers the reminder
	At     time.Time
	Every  time.Duration
	Each   bool      // deliver every missed occurrence
	Wake   time.Time // time of the next delivery attempt
}
