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
	nonEmpty atomic.Bool   // whether since has any entries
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
func (p *previousOwners) add(members []string) (first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	first = len(p.since) == 0
	if p.since == nil {
		p.since = make(map[string]addition)
	}
	added := addition{at: time.Now(), handoff: p.latest() + 1, expires: time.Now().Add(releaseGiveUp)}
	for _, id := range members {
		p.since[id] = added
	}
	p.nonEmpty.Store(len(p.since) > 0)
	p.handoffs.Store(added.handoff) // last, so that a caller that has read it finds the members
	return first
}

// latest returns the number of the latest handoff. Each call of add begins one, and the first is 1.
func (p *previousOwners) latest() uint64 { return p.handoffs.Load() }

// pendingAfter reports whether the set has members, unless the given handoff is still the latest.
func (p *previousOwners) pendingAfter(handoff uint64) bool {
	return len(p.remaining()) > 0 && p.latest() != handoff
}

// upTo returns the members that were last added in the given handoff or an earlier one.
func (p *previousOwners) upTo(handoff uint64) map[string]bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	members := make(map[string]bool)
	for id, added := range p.since {
		if added.handoff <= handoff {
			members[id] = true
		}
	}
	return members
}

// released removes the members that confirmed a request sent in the given handoff. It keeps
// any that were added again later, since the request did not cover the newer handoff.
func (p *previousOwners) released(list map[string]bool, handoff uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.since, func(id string, added addition) bool { return list[id] && added.handoff <= handoff })
	p.nonEmpty.Store(len(p.since) > 0)
}

// renew postpones the expiry of member's entry, if it has one.
func (p *previousOwners) renew(member string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if added, ok := p.since[member]; ok {
		added.expires = time.Now().Add(releaseGiveUp)
		p.since[member] = added
	}
}

// late reports whether member has been in the set for longer than endTimeout.
func (p *previousOwners) late(member string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	added, counts := p.since[member]
	return counts && time.Since(added.at) > endTimeout
}

// drop removes the members that satisfy the predicate, and those whose entries have
// expired.
func (p *previousOwners) drop(shouldDrop func(member string) bool) {
	if !p.nonEmpty.Load() {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.since, func(id string, added addition) bool { return shouldDrop(id) || time.Now().After(added.expires) })
	p.nonEmpty.Store(len(p.since) > 0)
}

// remaining returns the sorted IDs of the members in the set.
func (p *previousOwners) remaining() []string {
	if !p.nonEmpty.Load() {
		return nil // the common case
	}
	p.drop(func(string) bool { return false })
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(maps.Keys(p.since))
}
