package grains

import (
	"context"
	"errors"
	"time"
)

// Headers that package state reads. They are part of the wire protocol.
const (
	// Key holds a request's idempotency key.
	Key = "protocluster-key"
	// KeyAlias holds another spelling of the Key. A request is also a repeat of one whose Key
	// was this value. Its own reply is stored under its Key.
	KeyAlias = "protocluster-key-alias"
	// KeyScope is set if an outside caller chose the Key. Equal keys with different scopes are unrelated.
	KeyScope = "protocluster-key-scope"
	// Generated is set if the cluster chose the Key. Its value is FirstAttempt until an
	// attempt has had an unknown outcome, and LaterAttempt from then on.
	Generated = "protocluster-key-generated"
	// Retried is set if the caller chose the Key, and an earlier attempt of the same call has had an unknown outcome.
	Retried = "protocluster-key-retried"
	// Expires is set if the Key was derived from that of another request. It holds the time at which
	// that key expires, in Unix milliseconds.
	Expires = "protocluster-key-expires"
)

// MessageID is the header that carries the ID of a posted message or scheduled call to its handler.
const MessageID = "protocluster-message-id"

// Reader is the header that carries the PID of the actor that represents a stream's reader. The stream ends
// when that actor stops.
const Reader = "protocluster-reader"

// ImitatesPost is the context key with which package testkit lets a direct call keep its MessageID header.
type ImitatesPost struct{}

// AutomaticKey is the prefix of the keys that grain.js adds to calls that have none. The script
// cannot tell which kinds need one, so a kind that doesn't deduplicate ignores such a key instead of refusing it.
const AutomaticKey = "grain.js-"

// Values of the Generated header.
const (
	FirstAttempt = "first"
	LaterAttempt = "later"
)

// ErrInvalidKey is part of the error of a request that was not sent because of its idempotency key.
var ErrInvalidKey = errors.New("cluster: the idempotency key is empty or not valid UTF-8")

// ErrNoStoredReply is part of the reply to a repeat whose key is stored without an answer. No retry can find one.
var ErrNoStoredReply = errors.New("an earlier request with this idempotency key was interrupted, forwarded or erased")

// ErrKeyReused is the reply to a request whose idempotency key belongs to another request.
var ErrKeyReused = errors.New("cluster: the idempotency key was already used for a different request")

// ErrKeyIgnored is part of the error of a request that was not sent, because its kind would ignore the caller's idempotency key.
var ErrKeyIgnored = errors.New("cluster: the kind does not support idempotency keys, so a repeat would run again")

// ErrNoState is the reply of a kind without persistent state when it is told to read its inbox.
// Members of other releases recognize it by its text, which must not change.
var ErrNoState = errors.New("cluster: the kind has no persistent state, so it cannot receive posted messages; add the option state.Keep")

// Deduplicates is the key of a value in a kind's Props. The value is true if the kind stores
// its replies under their idempotency keys.
type Deduplicates struct{}

// RollsBack is the key of a value in a kind's Props. It has a value if the kind discards the changes of
// a handler that fails.
type RollsBack struct{}

// Filters is the context key for the receiver middleware that applies a node's incoming
// filters. It has no value if the node has none.
type Filters struct{}

type inFilterKey struct{}

// WithInFilter returns ctx for a filter if inFilter is set, and otherwise for the handler that a filter calls.
func WithInFilter(ctx context.Context, inFilter bool) context.Context {
	return context.WithValue(ctx, inFilterKey{}, inFilter)
}

// InFilter reports whether ctx belongs to an incoming or outgoing filter.
func InFilter(ctx context.Context) bool { return ctx.Value(inFilterKey{}) == true }

// CallsKey is the context key for the [Calls] of a keyed request's handler.
type CallsKey struct{}

// CallsOf returns the record of the keyed request that ctx belongs to, or nil.
func CallsOf(ctx context.Context) Calls {
	calls, _ := ctx.Value(CallsKey{}).(Calls)
	return calls
}

// RouteGuardKey is the context key for the guard of a gateway's route, which returns an error if the route must not make a call.
// The guard's type is func(context.Context, cluster.Call) error.
type RouteGuardKey struct{}

// Unguarded returns ctx without the guard of a route, if it has one.
func Unguarded(ctx context.Context) context.Context {
	if ctx.Value(RouteGuardKey{}) == nil {
		return ctx
	}
	return context.WithValue(ctx, RouteGuardKey{}, nil)
}

// NoteCall records that the handler of ctx has sent a message that is not safe to repeat.
func NoteCall(ctx context.Context) {
	if calls := CallsOf(ctx); calls != nil {
		calls.Ended(nil, false)
	}
}

// Calls is the record of one keyed request's calls. It is safe for concurrent use.
type Calls interface {
	// Derive returns the key for the next call with the given content, and when it may expire. Pass the call's error
	// to ended. If the call was not delivered, the next such call gets the same key.
	Derive(c NestedCall) (key string, expires time.Time, ended func(err error))
	// Keyed records the beginning of a call with a key that the handler has chosen. Pass the call's error to ended.
	Keyed() (ended func(err error))
	// Ended records a call's error, and whether executing the call again would be harmless.
	Ended(err error, repeatable bool)
}

// A NestedCall is the content of a call that a handler makes.
type NestedCall struct {
	Kind, Identity string // of the receiver
	Principal      string
	Method         string
	Message        any
}

// A Post is a message to be added to the outbox.
type Post struct {
	Kind, Identity string // of the receiver
	Method         string
	Message        any
	Delay          time.Duration
}

// A PostOption configures a [Post].
type PostOption func(*Post)
