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
	// Generated is set if the cluster chose the Key. Its value is FirstAttempt until an
	// attempt has had an unknown outcome, and LaterAttempt from then on.
	Generated = "protocluster-key-generated"
)

// AutomaticKey is the prefix of the keys that grain.js adds to calls that have none. The script
// cannot tell which kinds need one, so it is not a mistake if such a key is ignored.
const AutomaticKey = "grain.js-"

// Values of the Generated header.
const (
	FirstAttempt = "first"
	LaterAttempt = "later"
)

// ErrKeyReused is the reply to a request whose idempotency key belongs to another request.
var ErrKeyReused = errors.New("cluster: the idempotency key was already used for a different request")

// Deduplicates is the key of a value in a kind's Props. The value is true if the kind stores
// its replies under their idempotency keys.
type Deduplicates struct{}

// Filters is the context key for the receiver middleware that applies a node's incoming
// filters. It has no value if the node has none.
type Filters struct{}

// A ReplyStore is the value of [StateKey]. It stores replies under their idempotency keys.
type ReplyStore interface {
	// SkipReply keeps the reply to the current request from being stored, because a filter has
	// rejected the request.
	SkipReply(ctx context.Context)
}

// StateKey is the context key for the [Outbox] of a virtual actor with persistent state.
type StateKey struct{}

// An Outbox saves messages together with the state of the actor that ctx belongs to.
type Outbox interface {
	Post(ctx context.Context, p Post)
}

// A Post is a message to be added to an [Outbox].
type Post struct {
	Kind, Identity string // of the receiver
	Method         string
	Message        any
	Delay          time.Duration
}

// A PostOption configures a [Post].
type PostOption func(*Post)
