// Package scan lets package outbox search the outbox of the library's own stores in steps of bounded cost. The outbox is the table of
// posted messages, and the Wake of a message is the earliest time of its next delivery. A scan returns only the first message from each
// sender to each receiver with a given Wake, its [Head], and so skips a backlog of any length.
package scan

import (
	"cmp"
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// A Source is one of the library's stores, or a type that embeds one.
type Source interface {
	// Internal returns the store's scan, or nil if store is another value, such as a wrapper that has inherited this method.
	Internal(key hooks.Key, store any) Func
}

// Of returns the scan of store's base, or nil if that is not one of the library's stores.
func Of(store driver.Store) Func {
	base := store.Base()
	if source, ok := base.(Source); ok {
		return source.Internal(hooks.Key{}, base)
	}
	return nil
}

// A Func returns up to limit heads whose key follows after and whose Wake is at or before until, in
// the order of their keys. Its cost depends only on the number of heads.
type Func func(ctx context.Context, after Key, until time.Time, limit int) ([]Head, error)

// A Key identifies the messages of one sender to one receiver that wake at the same time. All undelayed
// messages wake at [Immediately] until they have failed.
type Key struct {
	Wake     time.Time
	To, From cluster.Identity
}

// A Head is the earliest message with its key.
type Head struct {
	Key

	ID       string
	Due      time.Time
	Attempts int
	Blocked  bool // its Wake has passed, but an earlier message from its sender that has failed blocks it
}

// Immediately returns the time at which an undelayed message wakes. It is in the distant past, so that
// clock skew cannot reorder such messages.
func Immediately() time.Time { return time.Unix(0, 0) }

// Compare orders keys by their fields.
func (k Key) Compare(other Key) int {
	return cmp.Or(k.Wake.Compare(other.Wake), compareIdentities(k.To, other.To), compareIdentities(k.From, other.From))
}

func compareIdentities(a, b cluster.Identity) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Identity, b.Identity))
}

// PastReceiver returns the key that follows those of k's receiver with the same Wake.
func (k Key) PastReceiver() Key {
	k.To.Identity += "\x01" // the next possible identity, because none has a NUL byte
	k.From = cluster.Identity{}
	return k
}
