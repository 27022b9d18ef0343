package inspect

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
)

// An Identity mirrors cluster.Identity, which converts to it.
type Identity struct{ Kind, Identity string }

func (id Identity) String() string { return id.Kind + "/" + id.Identity }

// A StatefulKind is the value of grains.StateKey in the Props of a kind with state.
type StatefulKind interface {
	// Database returns the kind's database.
	Database() Database
	// Unreadable returns why an activation could not decode the stored data of id, or "" if it could.
	// The error is the database's.
	Unreadable(ctx context.Context, id Identity) (why string, err error)
}

// A Database gives operators access to one state store.
type Database interface {
	Tables

	// Reminders returns up to limit reminders, earliest first.
	Reminders(ctx context.Context, limit int) ([]Reminder, error)
	// Parked returns up to limit parked messages, oldest first. Unlike Messages, it works with every store.
	Parked(ctx context.Context, limit int) ([]Entry, error)
	// Pauses returns all pauses, ordered by kind and method.
	Pauses(ctx context.Context) (Pauses, error)
	// SetPause stores p unless it exists, or deletes it if p.Since is zero.
	SetPause(ctx context.Context, p Pause) error
	// QueueFronts returns the IDs of the first few hundred calls in each of a kind's queues, by method.
	QueueFronts(ctx context.Context, kind string) (map[string][]string, error)
	// Stored returns the state of id, and its most recent events, oldest first.
	Stored(ctx context.Context, id Identity, events int) (Stored, error)
	// Projections describes the registered projections, except for their field Hosted.
	Projections(ctx context.Context) ([]Projection, error)
	// Unregister stops Projections from listing kind, until a member that hosts it starts. It reports whether kind was listed.
	Unregister(ctx context.Context, kind string) (bool, error)
	// DropSubscriptions ends the stored subscriptions of a kind's identities, unless dryRun is set, and returns their number.
	DropSubscriptions(ctx context.Context, kind string, dryRun bool) (int, error)
	// Identities returns up to limit stored identities of a kind that begin with prefix and follow after.
	// If it gives up among identities without data, reached is the last one that it has examined.
	Identities(ctx context.Context, kind, prefix, after string, limit int) (found []string, reached string, err error)
}

// ErrUnsupported means that a store lacks an operation.
var ErrUnsupported = errors.New("the store cannot be searched, because its base is not one of the library's own stores")

// Tables holds the queries that the library's own stores answer for operators. The cost of each depends
// on the size of its result, not on that of the tables.
type Tables interface {
	// Messages returns up to q.Limit outbox messages, in the order of their cursors.
	Messages(ctx context.Context, q Query) ([]Entry, error)
	// Payload returns the data of a message, or nil if there is none with that ID.
	Payload(ctx context.Context, id string) ([]byte, error)
	// Rows returns up to limit rows of States that have the given kind, begin with prefix and follow after, in order.
	Rows(ctx context.Context, kind, prefix, after string, limit int) ([]Row, error)
	// RemindersOf returns up to limit reminders of id, ordered by name.
	RemindersOf(ctx context.Context, id Identity, limit int) ([]Reminder, error)
	// Kinds returns the kinds that have rows in table, in order.
	Kinds(ctx context.Context, table Table) ([]string, error)
	// UnbuiltIndexes returns the Kind, Name and Scanned of the indexes whose first build has not finished.
	UnbuiltIndexes(ctx context.Context) ([]Index, error)
	// RetryAll treats those of the given messages that are in scope as EffectStore.RetryParked does, and returns their number.
	// It doesn't change the order of a sender's messages.
	RetryAll(ctx context.Context, ids []string, scope Scope) (int, error)
	// DropAll deletes those of the given messages that are in scope, and returns their number.
	DropAll(ctx context.Context, ids []string, scope Scope) (int, error)
	// Existing returns those of the given IDs that belong to a message, in any order.
	Existing(ctx context.Context, ids []string) ([]string, error)
	// DropTo deletes up to limit messages that are addressed to a kind, and returns their number.
	DropTo(ctx context.Context, kind string, limit int) (int, error)
	// Holds returns the holds of those of the given messages that have one, even if it has ended.
	Holds(ctx context.Context, ids []string) ([]Hold, error)
	// Schedules returns up to limit schedules of id that have a calendar or an unfinished call, ordered by name. It may also
	// return those whose call has been dropped.
	Schedules(ctx context.Context, id Identity, limit int) ([]Schedule, error)
}

// A Scope limits the messages that a change applies to.
type Scope bool

// The scopes.
const (
	OnlyParked Scope = false
	AnyWaiting Scope = true
)

// A Row is a row of States. It remains after the identity's state has been deleted.
type Row struct {
	Identity string
	HasData  bool // the identity has state or events
}

// Views is implemented by the [Tables] of the stores that can hold a cluster's membership.
type Views interface {
	// View returns the view of a cluster as JSON, or nil.
	View(ctx context.Context, cluster string) ([]byte, error)
}

// A Table is the name of a table whose column kind leads an index.
type Table string

// The tables.
const (
	States    Table = "grain_state"
	Outbox    Table = "grain_outbox"
	Reminders Table = "grain_reminder"
)

// MaxKinds is the number of kinds that Tables.Kinds returns at most.
const MaxKinds = 1000

// A Query selects one message, or the messages to or from an identity or a kind. If it names none of
// them, it selects the parked messages.
type Query struct {
	ID    string
	To    Identity // the whole kind if To.Identity is empty
	From  Identity // likewise
	After Cursor
	Limit int

	// These select among all messages instead, and ignore After.
	IDs       [2]string // from the first ID and before the second, in that order
	Postponed bool      // those that are delayed, failing or queued, in the order in which they wake
	Failing   string    // those to this kind that have failed and are not parked, earliest Due first
}

// A Cursor is the place of a message in the result of a query. The zero value precedes all messages.
type Cursor struct {
	Identity string // of the receiver or the sender; used only in a query for a kind
	Position int64
}

// An Entry describes an outbox message. It omits the payload.
type Entry struct {
	ID       string
	Position int64 // positive
	From, To Identity
	Method   string
	Type     string
	Due      time.Time // when it was posted, plus its delay
	Delayed  bool
	Behind   string // ID of an earlier message that blocks it

	// A store's Tables set these fields as they are stored. Use Call instead.
	Wake     time.Time
	Attempts int
	Error    string

	// A Database sets these.
	Call   callstatus.Call
	Paused bool // its method or its receiver's kind is paused
}

// Decode sets e.Call. The hold may be zero, or may have ended.
func (e *Entry) Decode(h Hold) {
	r := callstatus.Row{ID: e.ID, Type: e.Type, ToSelf: e.From == e.To, Due: e.Due, Delayed: e.Delayed,
		Wake: e.Wake, Attempts: e.Attempts, Error: e.Error}
	if h.Wake.Equal(e.Wake) {
		r.Queued, r.Crashes = h.Queued, h.Crashes
	}
	e.Call = callstatus.Decode(r, callstatus.Context{Blocked: e.Behind != ""}, time.Now())
}

// CursorOf returns the cursor after which the message follows that q selects after e.
func (q *Query) CursorOf(e *Entry) Cursor {
	if q.To.Kind == "" && q.From.Kind != "" {
		return Cursor{e.From.Identity, e.Position}
	}
	return Cursor{e.To.Identity, e.Position}
}

// Stored is the stored state of an identity.
type Stored struct {
	Version uint64 // zero if nothing was ever saved
	Changed time.Time
	Taken   uint64 // version at which State was written
	Type    int
	State   []byte // JSON, or nil
	Events  []Event
	Took    time.Duration // to read the state, without the events
}

// An Event is a journal entry.
type Event struct {
	Version uint64
	At      time.Time
	JSON    []byte
}
