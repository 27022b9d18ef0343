// Package minority is the exercise Minority: preventing split brain with a majority quorum.
package minority

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Quorum maintains one member's lease, which stays valid as long as a majority of the
// voters keep granting it. A member that is a voter always votes for itself. A Quorum is
// safe for concurrent use.
type Quorum struct {
	self string // this member's ID
	term time.Duration

	mu       sync.Mutex           // guards the fields below
	view     *cluster.View        // the current view; nil until the first Change
	voters   []string             // IDs of the current voters, sorted
	next     []string             // IDs of the proposed voters, or nil
	proposed time.Time            // when next was proposed
	votes    map[string]time.Time // send time of the latest request each member granted
}

// New returns the Quorum for the member with ID self. It starts with no voters and no
// lease. The term argument is the lease duration.
func New(self string, term time.Duration) *Quorum {
	return &Quorum{self: self, term: term, votes: make(map[string]time.Time)}
}

// Change installs a new view at time now, unless the view is not newer than the current
// one.
//
// The initial voters are the members that are up in the first view. A later view only
// proposes new voters. They take over once majorities of both the current and the
// proposed voters have granted a request sent at or after now. Until then, the current
// voters remain, even if they are no longer in the view.
func (q *Quorum) Change(now time.Time, view *cluster.View) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.view != nil && view.Epoch <= q.view.Epoch {
		return
	}
	q.view = view
	var up []string
	for _, m := range view.Members {
		if m.Status == cluster.Up {
			up = append(up, m.ID)
		}
	}
	switch {
	case len(q.voters) == 0:
		q.voters = up
	case !slices.Equal(up, q.next):
		q.next, q.proposed = up, now
	}
}

// Granted records that member granted a lease request that was sent at time sent. If
// member is neither a current nor a proposed voter, Granted records nothing and returns
// an error.
func (q *Quorum) Granted(member string, sent time.Time) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !slices.Contains(q.voters, member) && !slices.Contains(q.next, member) {
		return fmt.Errorf("minority: %s is not a voter", member)
	}
	if sent.After(q.votes[member]) {
		q.votes[member] = sent
	}
	approved := func(voters []string) bool { return !q.majorityTime(voters, sent).Before(q.proposed) }
	if len(q.next) > 0 && approved(q.voters) && approved(q.next) {
		q.voters, q.next = q.next, nil
	}
	return nil
}

// Until returns the lease's expiry time, as known at time now. That is one lease duration
// after the latest time t for which a majority of the voters have granted a request sent
// at or after t. If there is no such t, Until returns the zero time.
func (q *Quorum) Until(now time.Time) time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	if at := q.majorityTime(q.voters, now); !at.IsZero() {
		return at.Add(q.term)
	}
	return time.Time{}
}

// majorityTime returns the latest time t for which a majority of voters have granted a
// request sent at or after t, or the zero time if there is none. This member's own vote
// counts as sent at now.
func (q *Quorum) majorityTime(voters []string, now time.Time) time.Time {
	if len(voters) == 0 {
		return time.Time{}
	}
	times := make([]time.Time, len(voters))
	for i, id := range voters {
		times[i] = q.votes[id]
		if id == q.self {
			times[i] = now
		}
	}
	slices.SortFunc(times, func(a, b time.Time) int { return b.Compare(a) })
	return times[len(times)/2]
}
