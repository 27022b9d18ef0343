package activation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

const (
	// maxUnstarted is the number of identities in each generation of an unstarted.
	maxUnstarted = 2048
	// countPeriod is how long a failure counts toward the recent ones of its kind, at least.
	countPeriod = 5 * time.Minute
)

// failureHistory remembers for operators why identities have failed to start, until they do start or many
// others have failed. A summary of each kind outlasts those records. The zero value is ready to use,
// and it is safe for concurrent use.
type failureHistory struct {
	used atomic.Bool // lets successful starts skip the lock

	mu           sync.Mutex
	newer, older map[Identity]inspect.StartFailure
	kinds        map[string]*kindFailures // only hosted kinds can fail to start
}

// kindFailures summarizes the failed starts of a kind.
type kindFailures struct {
	recent    inspect.StartFailure // Times covers the current period and the previous one
	since     time.Time            // when the current period began
	current   int                  // failures in the current period
	discarded time.Time            // of the latest failure whose record was discarded
}

func (k *kindFailures) add(f inspect.StartFailure) {
	switch age := f.Last.Sub(k.since); {
	case age >= 2*countPeriod:
		k.since, k.current, k.recent.Times = f.Last, 0, 0
	case age >= countPeriod:
		k.since, k.current, k.recent.Times = f.Last, 0, k.current
	}
	k.current++
	k.recent = inspect.StartFailure{Times: k.recent.Times + 1, Last: f.Last, Error: f.Error}
}

func (u *failureHistory) add(id Identity, cause error) {
	times, text := u.of(id).Failure.Times+1, fmt.Sprintf("%.1000v", cause)
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.kinds == nil {
		u.kinds, u.newer = make(map[string]*kindFailures), make(map[Identity]inspect.StartFailure)
	}
	if delete(u.older, id); len(u.newer) >= maxUnstarted {
		u.discardOlder()
	}
	if u.kinds[id.Kind] == nil {
		u.kinds[id.Kind] = new(kindFailures)
	}
	u.newer[id] = inspect.StartFailure{Times: times, Last: time.Now(), Error: text}
	u.kinds[id.Kind].add(u.newer[id])
	u.used.Store(true)
}

// discardOlder begins a new generation. The caller must hold u.mu.
func (u *failureHistory) discardOlder() {
	for id, f := range u.older {
		if k := u.kinds[id.Kind]; f.Last.After(k.discarded) {
			k.discarded = f.Last
		}
	}
	u.newer, u.older = make(map[Identity]inspect.StartFailure), u.newer
}

func (u *failureHistory) remove(id Identity) {
	if !u.used.Load() {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.newer, id)
	delete(u.older, id)
}

// of returns a status that has only the fields about failures.
func (u *failureHistory) of(id Identity) (s inspect.Status) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if k := u.kinds[id.Kind]; k != nil && !k.discarded.IsZero() {
		s.Kind, s.Discarded = k.recent, k.discarded
	}
	s.Failure = cmp.Or(u.newer[id], u.older[id])
	return s
}

// FailingKinds implements inspect.Activations.
func (t *Table) FailingKinds() (kinds []string) {
	u, since := &t.Failures.history, time.Now().Add(-inspect.StaleFailure)
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, generation := range []map[Identity]inspect.StartFailure{u.newer, u.older} {
		for id, f := range generation {
			if f.Last.After(since) && !slices.Contains(kinds, id.Kind) {
				kinds = append(kinds, id.Kind)
			}
		}
	}
	slices.Sort(kinds)
	return kinds
}

// Deactivate implements inspect.Activations.
func (t *Table) Deactivate(ctx context.Context, id inspect.Identity) error {
	if a := t.get(Identity(id)); a != nil && !t.HandOff(ctx, []*Activation{a}) {
		return ctx.Err()
	}
	return nil
}

// Status implements inspect.Activations.
func (t *Table) Status(id inspect.Identity) inspect.Status {
	s := t.Failures.history.of(Identity(id))
	if k := t.Kinds[id.Kind]; k != nil {
		s.Strict = k.Strict
	}
	t.mu.Lock()
	a := t.active[Identity(id)]
	if s.Starting = a != nil && a.life.start != serving; s.Starting {
		s.Queued = len(a.waiting)
	} else if a != nil {
		s.Stay = a.describeDeferral()
	}
	t.mu.Unlock()
	if a != nil && !s.Starting {
		s.Queued = t.System.Internal(hooks.Key{}).Queued(a.pid)
	}
	return s
}

// Counts returns the number of activations of each of the application's kinds.
func (t *Table) Counts() map[string]uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	counts := make(map[string]uint64, len(t.Kinds))
	for name, k := range t.Kinds {
		if !grains.IsDelivery(name) {
			counts[name] = uint64(k.active)
		}
	}
	return counts
}

// Hottest returns up to limit activations that have queued messages, longest queue first.
func (t *Table) Hottest(_ context.Context, limit int) (hot []inspect.QueueDepth) {
	for _, a := range t.Filter(func(a *Activation) bool { return a.hasStarted() && !a.kind.private.Load() }) {
		if queued := t.System.Internal(hooks.Key{}).Queued(a.pid); queued > 0 {
			hot = append(hot, inspect.QueueDepth{Kind: a.ID.Kind, Identity: a.ID.Identity, Queued: queued})
		}
	}
	slices.SortFunc(hot, func(a, b inspect.QueueDepth) int { return cmp.Compare(b.Queued, a.Queued) })
	return hot[:min(len(hot), max(limit, 0))]
}
