package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/ownership"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// ViewStore is an optional interface for a [Provider] that can store one linearizable
// record per cluster, which the single-activation guarantee requires. Its Run method must
// open the store and call [Keep].
type ViewStore interface {
	Provider
	// OpenStore returns the node's connection to the store. It must not wait for the
	// store to respond.
	OpenStore(node Node) (Store, error)
}

// A Store is one node's connection to a view store. Every method must return when its
// context is done, and all except Close must be safe for concurrent use.
//
// Errors should include the store's address and, if known, the remedy. Unless the error
// states otherwise, a failed call may have taken effect or may still do so.
type Store interface {
	// Read returns the record and the current announcements, as they were at some instant
	// after the call began.
	Read(ctx context.Context) (Record, error)
	// Write replaces the record if it still has the given version, and returns the new
	// version. Version 0 means that no record exists. If the version does not match,
	// Write changes nothing and returns [ErrConflict]. After any other error, the write
	// may have happened or may still happen.
	Write(ctx context.Context, data []byte, version uint64) (uint64, error)
	// Wait blocks until the record or the announcements may have changed since the Read
	// that returned since. Only since.Revision is used. Wait must not miss a change, but
	// may return spuriously, and returns after a minute at the latest. It backs off after
	// an error, so it is safe to call in a loop.
	Wait(ctx context.Context, since Record) error
	// Announce publishes the node's request to join, replacing any earlier one. The
	// announcement lasts until Withdraw is called or the node has been unreachable for a
	// while.
	Announce(ctx context.Context, id string, data []byte) error
	// Withdraw removes the announcement. If it fails, the caller can retry or let the
	// announcement expire.
	Withdraw(ctx context.Context) error
	// Show lists the member where operators can see it, such as in a service catalog, if
	// the store has such a place. It keeps retrying after an error. The listing is
	// informational only.
	Show(ctx context.Context, m Member) error
	// Close releases the node's resources in the store. It may be called more than once,
	// but no other method is called during or after it.
	Close(ctx context.Context) error
}

// Record is the content of a [Store]. Data is the stored view, or nil if there is none.
// Version changes with each write, and is 0 if there is no data. Joiners holds the
// announcements in no particular order. Revision covers both the data and the
// announcements, and is used by [Store.Wait].
type Record = membership.Record

// Keep runs the membership protocol against store until ctx is done. A [ViewStore] calls
// it from its Run method. When ctx is done, Keep removes the member from the view, closes
// the store and returns within a few seconds. It retries transient failures itself, and
// returns only errors that waiting cannot fix.
func Keep(ctx context.Context, self Node, store Store) error {
	p, ok := self.(providerNode)
	if !ok {
		return errors.New("cluster: Keep must be called with the Node that was passed to Run")
	}
	n := p.n
	inspect.Of(n.cluster).Sealed.Store(&inspect.Sealed{Serves: n.owners.Leased.ServesKind})
	err := n.owners.Leased.Keep(ctx, ownership.Transport{
		Store: store, Service: n.membershipService, Remote: n.remote, Network: p.Network(),
		Show: func(ctx context.Context, m roster.Member) error { return store.Show(ctx, exportMember(m)) },
	})
	// any entries left behind expire on their own
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if err := store.Close(ctx); err != nil {
		n.system.Logger().Warn("cluster: failed to close the view store; this node's entries will remain until they expire", "error", err)
	}
	return err
}
