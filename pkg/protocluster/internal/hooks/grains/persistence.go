package grains

import (
	"context"
	"errors"
	"log/slog"
	"time"
)

// ErrWrongClock means that the other clocks have outvoted a member's own.
var ErrWrongClock = errors.New("this member's clock is wrong")

// StateKey is the key of the [Persistence] of a kind, in its props and so in the contexts of its handlers.
type StateKey struct{}

// PersistenceOf returns the Persistence of a kind's props or a handler's context, or nil if the kind has no state.
func PersistenceOf[V interface{ Value(key any) any }](from V) Persistence {
	p, _ := from.Value(StateKey{}).(Persistence)
	return p
}

// Persistence is all that the layers below package state may ask of it. A step is one run of a handler or continuation,
// and the methods that concern one take its context.
type Persistence interface {
	// CheckName returns an error if the kind's options don't suit its name, which can change after they have been applied.
	CheckName(kind string) error
	// Prepare creates what the kind needs in its store, before it serves requests.
	Prepare(ctx context.Context, log *slog.Logger) error

	// Store returns a comparable value that is the same for all kinds that use the same store, and the timeout of its calls.
	Store() (key any, timeout time.Duration)
	// StoreRow returns the row in which the store records its ID.
	StoreRow() StoreRow
	// StoreCalls returns how many calls of the kind's activations the store has answered, and when one last failed.
	StoreCalls() (answered uint64, lastFailure time.Time)
	// StoreTime returns the time on the store's server, or the zero time if the store has no clock of its own.
	StoreTime(ctx context.Context) (time.Time, error)
	// PingStore returns nil if the store answers a read within a few seconds. The argument kind is the kind's name.
	PingStore(ctx context.Context, kind string) error

	// InStep reports whether ctx belongs to a running step.
	InStep(ctx context.Context) bool
	// RunHandler calls handle, which runs the handler on message for an incoming filter. If an error would discard the
	// handler's changes, RunHandler discards them unless handle returns true.
	RunHandler(ctx context.Context, message any, handle func() (ok bool))
	// SkipReply keeps the reply to the current request from being stored under its caller's key, because the
	// request was rejected before its handler ran.
	SkipReply(ctx context.Context)
	// AnswerLater records that the method has returned without an answer, which a posted or scheduled call then waits for.
	AnswerLater(ctx context.Context)
	// Await records that the step leaves all its changes to a continuation, and fails it if it has made any.
	Await(ctx context.Context) (Awaiting, error)
	// Stash records that the current message is being stashed, and returns it in the form in which it arrived.
	Stash(ctx context.Context) any

	// Post saves p together with the step's changes.
	Post(ctx context.Context, p Post)
	// Schedule sets a reminder that delivers p to the actor itself. The zero time means now.
	Schedule(ctx context.Context, p Post, at time.Time, every time.Duration)
	// ScheduleOn is like Schedule, for the times of a cron expression in a time zone, which the caller has checked.
	ScheduleOn(ctx context.Context, p Post, cron, zone string)
	// Unschedule cancels that reminder.
	Unschedule(ctx context.Context, p Post)
	// Publish sends p once the step's changes are saved, or now if it has ended. It fails if the step has published too much.
	Publish(ctx context.Context, p Publication) error
	// HoldSend sends m once the step's changes are saved, or now if it has ended. It fails if the step has sent too much.
	HoldSend(ctx context.Context, m HeldSend) error
	// UnsavedSends counts the messages that the actor holds for the given grain.
	UnsavedSends(ctx context.Context, kind, identity string) Unsaved
	// AwaitEarlierSends waits until only the running step has such messages. It fails if ctx is done or until passes first.
	AwaitEarlierSends(ctx context.Context, until time.Time, kind, identity string) error
	// ReleaseSends is like AwaitEarlierSends. If ctx belongs to the running step, it then sends that step's messages too.
	ReleaseSends(ctx context.Context, until time.Time, kind, identity string) error
	// Subscribed records that the step has subscribed an identity, so that an earlier state.Erase doesn't end that subscription.
	Subscribed(ctx context.Context, kind, identity, topic string)
}

// SkipReply calls [Persistence.SkipReply] if the actor of ctx has persistent state.
func SkipReply(ctx context.Context) {
	if p := PersistenceOf(ctx); p != nil {
		p.SkipReply(ctx)
	}
}
