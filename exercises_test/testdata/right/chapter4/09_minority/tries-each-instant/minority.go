// Package minority doesn't sort. For each send time, it counts the members that have
// voted since.
package minority

import (
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

type group map[string]bool

// Quorum maintains one member's lease.
type Quorum struct {
	self string
	term time.Duration

	mu       sync.Mutex
	epoch    uint64
	any      bool // whether a view has been installed
	electors group
	proposed group
	since    time.Time
	asked    map[string]time.Time
}

// New returns the Quorum for the member with ID self.
func New(self string, term time.Duration) *Quorum {
	return &Quorum{self: self, term: term, asked: map[string]time.Time{}}
}

// majority reports whether more than half of a group have voted since the given time.
func (q *Quorum) majority(of group, since time.Time) bool {
	votes := 0
	for id := range of {
		if at, ok := q.asked[id]; id == q.self || ok && !at.Before(since) {
			votes++
		}
	}
	return votes > len(of)-votes
}

func same(a, b group) bool {
	for id := range a {
		if !b[id] {
			return false
		}
	}
	return len(a) == len(b)
}

// Change installs a new view.
func (q *Quorum) Change(now time.Time, view *cluster.View) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.any && view.Epoch <= q.epoch {
		return
	}
	q.any, q.epoch = true, view.Epoch
	up := group{}
	for _, m := range view.Members {
		if m.Status == cluster.Up {
			up[m.ID] = true
		}
	}
	switch {
	case len(q.electors) == 0:
		q.electors = up
	case same(up, q.electors):
		q.proposed = nil // nothing to approve
	case !same(up, q.proposed):
		q.proposed, q.since = up, now
	}
}

// Granted records a member's vote.
func (q *Quorum) Granted(member string, sent time.Time) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.electors[member] && !q.proposed[member] {
		return fmt.Errorf("minority: %q has no vote", member)
	}
	if old, ok := q.asked[member]; !ok || old.Before(sent) {
		q.asked[member] = sent
	}
	if q.majority(q.electors, q.since) && q.majority(q.proposed, q.since) {
		q.electors, q.proposed = q.proposed, nil
	}
	return nil
}

// Until returns the lease's expiry time, as known at time now.
func (q *Quorum) Until(now time.Time) (until time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.electors[q.self] && q.majority(q.electors, now) {
		return now.Add(q.term)
	}
	for id := range q.electors {
		if at, ok := q.asked[id]; ok && id != q.self && at.Add(q.term).After(until) && q.majority(q.electors, at) {
			until = at.Add(q.term)
		}
	}
	return until
}
