package prefetch

import (
	"context"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file lets a store read the records of the identities that it lists, for a caller that will load each of them.

// Records is a hint for a call of Identities and the calls of Load that follow it. Those that have no token may get the records
// as they were during Identities. It is safe for concurrent use.
type Records struct {
	mu    sync.Mutex
	store driver.Store // the one that has read byID
	byID  map[cluster.Identity]driver.Record
}

type recordsKey struct{}

// WithRecords returns a context that carries a new [Records].
func WithRecords(ctx context.Context) context.Context {
	return context.WithValue(ctx, recordsKey{}, new(Records))
}

// RecordsFrom returns the [Records] of ctx, or nil.
func RecordsFrom(ctx context.Context) *Records {
	h, _ := ctx.Value(recordsKey{}).(*Records)
	return h
}

// Set replaces the records of h with those that store has read. It takes ownership of byID. The store must be comparable.
func (h *Records) Set(store driver.Store, byID map[cluster.Identity]driver.Record) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.store, h.byID = store, byID
}

// Take removes and returns the record that store has read for id, if there is one. A caller that loads the identity again, to see
// whether it has changed, therefore gets the current record. h may be nil.
func (h *Records) Take(store driver.Store, id cluster.Identity) (r driver.Record, ok bool) {
	if h == nil {
		return driver.Record{}, false
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	if h.store != store {
		return driver.Record{}, false
	}
	r, ok = h.byID[id]
	delete(h.byID, id)
	return r, ok
}
