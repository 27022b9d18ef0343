package ownership

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// previousOwners is the set of members that may still host identities that this node now
// owns. The zero value is ready to use, and it is safe for concurrent use.
type previousOwners struct {
	some     atomic.Bool   // whether since has any entries
	handoffs atomic.Uint64 // the number of calls to add; it changes only while mu is held

	mu    sync.Mutex
	since map[string]addition // by member ID
}

// An addition says when a member was last added to a previousOwners.
type addition struct {
	at      time.Time
	handoff uint64
	expires time.Time
}

// add adds members to the set, and reports whether it was empty before.
func (f *previousOwners) add(members []string) (first bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	first = len(f.since) == 0
	if f.since == nil {
		f.since = make(map[string]addition)
	}
	added := addition{at: time.Now(), handoff: f.latest() + 1, expires: time.Now().Add(releaseGiveUp)}
	for _, id := range members {
		f.since[id] = added
	}
	f.some.Store(len(f.since) > 0)
	f.handoffs.Store(added.handoff) // last, so that a caller that has read it finds the members
	return first
}

// latest returns the number of the latest handoff. Each call of add begins one, and the first is 1.
func (f *previousOwners) latest() uint64 { return f.handoffs.Load() }

// pendingAfter reports whether the set has members, unless the given handoff is still the latest.
func (f *previousOwners) pendingAfter(handoff uint64) bool {
	return len(f.left()) > 0 && f.latest() != handoff
}

// upTo returns the members that were last added in the given handoff or an earlier one.
func (f *previousOwners) upTo(handoff uint64) map[string]bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	members := make(map[string]bool)
	for id, added := range f.since {
		if added.handoff <= handoff {
			members[id] = true
		}
	}
	return members
}

// released removes the members that confirmed a request sent in the given handoff. It keeps
// any that were added again later, since the request did not cover the newer handoff.
func (f *previousOwners) released(list map[string]bool, handoff uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.since, func(id string, added addition) bool { return list[id] && added.handoff <= handoff })
	f.some.Store(len(f.since) > 0)
}

// renew postpones the expiry of member's entry, if it has one.
func (f *previousOwners) renew(member string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if added, ok := f.since[member]; ok {
		added.expires = time.Now().Add(releaseGiveUp)
		f.since[member] = added
	}
}

// late reports whether member has been in the set for longer than endTimeout.
func (f *previousOwners) late(member string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	added, counts := f.since[member]
	return counts && time.Since(added.at) > endTimeout
}

// drop removes the members that satisfy the predicate, and those whose entries have
// expired.
func (f *previousOwners) drop(is func(member string) bool) {
	if !f.some.Load() {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.since, func(id string, added addition) bool { return is(id) || time.Now().After(added.expires) })
	f.some.Store(len(f.since) > 0)
}

// left returns the sorted IDs of the members in the set.
func (f *previousOwners) left() []string {
	if !f.some.Load() {
		return nil // the common case
	}
	f.drop(func(string) bool { return false })
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.since))
}
