// Package minority keeps immutable snapshots of its state, and updates them in a
// compare-and-swap loop.
package minority

import (
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

type state struct {
	view     *cluster.View // nil until the first view arrives
	electors []string
	next     []string
	asked    time.Time            // when next was proposed
	votes    map[string]time.Time // each member's latest vote
}

// Quorum maintains one member's lease.
type Quorum struct {
	self  string
	term  time.Duration
	state atomic.Pointer[state]
}

// New returns the Quorum for the member with ID self.
func New(self string, term time.Duration) *Quorum {
	q := &Quorum{self: self, term: term}
	q.state.Store(new(state))
	return q
}

func (q *Quorum) update(change func(s *state) error) error {
	for {
		old := q.state.Load()
		s := *old
		if err := change(&s); err != nil {
			return err
		}
		if q.state.CompareAndSwap(old, &s) {
			return nil
		}
	}
}

var errOld, errNoVote = errors.New("stale view"), errors.New("minority: not a current or proposed voter")

// Change installs a new view.
func (q *Quorum) Change(now time.Time, view *cluster.View) {
	_ = q.update(func(s *state) error {
		if s.view != nil && s.view.Epoch >= view.Epoch {
			return errOld
		}
		s.view = view
		var up []string
		for _, m := range view.Members {
			if m.Status == cluster.Up {
				up = append(up, m.ID)
			}
		}
		if s.electors == nil {
			s.electors = up
		} else if slices.Compare(up, s.next) != 0 {
			s.next, s.asked = up, now
		}
		return nil
	})
}

// Granted records a member's vote.
func (q *Quorum) Granted(member string, sent time.Time) error {
	return q.update(func(s *state) error {
		if !slices.Contains(slices.Concat(s.electors, s.next), member) {
			return errNoVote
		}
		if s.votes[member].Before(sent) {
			votes := map[string]time.Time{member: sent}
			for id, at := range s.votes {
				if id != member {
					votes[id] = at
				}
			}
			s.votes = votes
		}
		old, new := q.middle(s, s.electors, s.asked), q.middle(s, s.next, s.asked)
		if len(s.next) > 0 && !old.Before(s.asked) && !new.Before(s.asked) {
			s.electors, s.next = s.next, nil
		}
		return nil
	})
}

// middle returns the time of the vote that completes a majority, counting this member's
// vote at self.
func (q *Quorum) middle(s *state, voters []string, self time.Time) time.Time {
	if len(voters) == 0 {
		return time.Time{}
	}
	votes := maps.Clone(s.votes)
	if votes == nil {
		votes = make(map[string]time.Time)
	}
	votes[q.self] = self
	var times []time.Time
	for _, id := range voters {
		times = append(times, votes[id])
	}
	slices.SortFunc(times, time.Time.Compare)
	return times[(len(times)-1)/2]
}

// Until returns the lease's expiry time, as known at time now.
func (q *Quorum) Until(now time.Time) time.Time {
	s := q.state.Load()
	at := q.middle(s, s.electors, now)
	if at.IsZero() {
		return at
	}
	return at.Add(q.term)
}
