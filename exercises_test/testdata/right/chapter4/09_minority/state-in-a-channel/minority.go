// Package minority keeps its state in a channel of capacity one. Its votes are always
// sorted newest first, so finding a majority only takes counting.
package minority

import (
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

type answer struct {
	from string
	sent time.Time
}

type books struct {
	epoch    uint64
	begun    bool
	electors map[string]struct{}
	newcomer map[string]struct{} // the proposed voters
	proposed time.Time
	answers  []answer
}

// Quorum maintains one member's lease.
type Quorum struct {
	self  string
	term  time.Duration
	books chan *books
}

// New returns the Quorum for the member with ID self.
func New(self string, term time.Duration) *Quorum {
	q := &Quorum{self: self, term: term, books: make(chan *books, 1)}
	q.books <- new(books)
	return q
}

// Change installs a new view.
func (q *Quorum) Change(now time.Time, view *cluster.View) {
	b := <-q.books
	defer func() { q.books <- b }()
	if b.begun && b.epoch >= view.Epoch {
		return
	}
	b.begun, b.epoch = true, view.Epoch
	up, known := make(map[string]struct{}), 0
	for _, m := range view.Members {
		if m.Status != cluster.Up {
			continue
		}
		up[m.ID] = struct{}{}
		if _, ok := b.newcomer[m.ID]; ok {
			known++
		}
	}
	if len(b.electors) == 0 {
		b.electors = up
		return
	}
	if known != len(up) || known != len(b.newcomer) {
		b.newcomer, b.proposed = up, now
	}
}

// Granted records a member's vote.
func (q *Quorum) Granted(member string, sent time.Time) error {
	b := <-q.books
	defer func() { q.books <- b }()
	_, old := b.electors[member]
	_, next := b.newcomer[member]
	if !old && !next {
		return fmt.Errorf("%s does not vote", member)
	}
	if i := slices.IndexFunc(b.answers, func(a answer) bool { return a.from == member }); i >= 0 {
		if !sent.After(b.answers[i].sent) {
			return nil
		}
		b.answers = slices.Delete(b.answers, i, i+1)
	}
	at, _ := slices.BinarySearchFunc(b.answers, sent, func(a answer, t time.Time) int { return t.Compare(a.sent) })
	b.answers = slices.Insert(b.answers, at, answer{member, sent})
	if len(b.newcomer) > 0 {
		if t, ok := q.agreed(b, b.electors, sent); ok && !t.Before(b.proposed) {
			if t, ok = q.agreed(b, b.newcomer, sent); ok && !t.Before(b.proposed) {
				b.electors, b.newcomer = b.newcomer, nil
			}
		}
	}
	return nil
}

// agreed returns the latest send time for which a majority of voters have voted.
func (q *Quorum) agreed(b *books, voters map[string]struct{}, now time.Time) (time.Time, bool) {
	missing := len(voters)/2 + 1
	if _, mine := voters[q.self]; mine {
		missing--
	}
	if missing == 0 {
		return now, true
	}
	for _, a := range b.answers {
		if _, votes := voters[a.from]; votes && a.from != q.self {
			if missing--; missing == 0 {
				return a.sent, true
			}
		}
	}
	return time.Time{}, false
}

// Until returns the lease's expiry time, as known at time now.
func (q *Quorum) Until(now time.Time) time.Time {
	b := <-q.books
	defer func() { q.books <- b }()
	if at, ok := q.agreed(b, b.electors, now); ok {
		return at.Add(q.term)
	}
	return time.Time{}
}
