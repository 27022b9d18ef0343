package room

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"
)

const (
	maxLearners = 200

	// maxGap caps the time counted between two records, so that a lunch break does
	// not inflate the time spent on an exercise.
	maxGap = 10 * time.Minute

	// inactiveAfter is how long a learner can go without sending a record before counting as
	// inactive.
	inactiveAfter = 30 * time.Minute
)

var errFull = errors.New("room: too many learners")

// learner is the room's state for one learner.
type learner struct {
	ID   string `json:"id"`
	Sign string `json:"sign"`
	Where
	Heard  time.Time                `json:"heard"`
	Hand   int                      `json:"hand"`             // value from the last record
	Raised time.Time                `json:"raised,omitzero"`  // when the hand was raised; zero if not waiting
	Helped int                      `json:"helped"`           // the last Hand value that the instructor marked as helped
	Spent  map[string]time.Duration `json:"spent"`            // time spent, by exercise
	Passed []string                 `json:"passed,omitempty"` // the exercises whose latest record was Solved
}

// noteResult updates Passed from the learner's latest record.
func (l *learner) noteResult() {
	l.Passed = slices.DeleteFunc(l.Passed, func(id string) bool { return id == l.Exercise })
	if l.State == Solved {
		l.Passed = append(l.Passed, l.Exercise)
	}
}

// quiet reports whether the learner is inactive.
func (l *learner) quiet(now time.Time) bool { return now.Sub(l.Heard) >= inactiveAfter }

// spent returns how long the learner has spent on an exercise so far.
func (l *learner) spent(exercise string, now time.Time) time.Duration {
	if l.Exercise == exercise {
		return l.Spent[exercise] + l.gap(exercise, now)
	}
	return l.Spent[exercise]
}

// gap returns how much of the time since the last record counts toward exercise. If the
// exercise was already solved, none of it does: the learner is reading the next exercise
// and has not run its tests yet.
func (l *learner) gap(exercise string, now time.Time) time.Duration {
	if l.Exercise == exercise && l.State == Solved {
		return 0
	}
	return max(0, min(now.Sub(l.Heard), maxGap))
}

// learners holds the learners in a room, keyed by ID.
type learners map[string]*learner

// receive applies a valid record.
func (ls learners) receive(r Record, now time.Time) (Reply, error) {
	if r.State == Left {
		delete(ls, r.ID)
		return Reply{Sign: r.Sign}, nil
	}
	l := ls[r.ID]
	if l == nil {
		if len(ls) >= maxLearners && !ls.forget(now) {
			return Reply{}, errFull
		}
		l = &learner{ID: r.ID, Sign: r.Sign, Heard: now, Spent: map[string]time.Duration{}}
		ls[r.ID] = l
	}
	if r.Sign != "" {
		l.Sign = r.Sign
	}
	if l.Sign == "" {
		l.Sign = freeNickname(ls.signs())
	}
	if r.Exercise == "" {
		r.Where = l.Where
	}
	if gap := l.gap(r.Exercise, now); gap > 0 {
		l.Spent[r.Exercise] += gap
	}
	l.Where, l.Heard, l.Hand = r.Where, now, r.Hand
	l.noteResult()
	switch {
	case r.Hand <= l.Helped:
		l.Raised = time.Time{}
	case l.Raised.IsZero():
		l.Raised = now
	}
	return Reply{Sign: l.Sign, Ahead: max(0, slices.Index(ls.hands(), l))}, nil
}

// forget removes the learner who has been inactive longest, and reports whether there was
// one.
func (ls learners) forget(now time.Time) bool {
	var longest *learner
	for _, l := range ls {
		if l.quiet(now) && (longest == nil || l.Heard.Before(longest.Heard)) {
			longest = l
		}
	}
	if longest != nil {
		delete(ls, longest.ID)
	}
	return longest != nil
}

func (ls learners) signs() []string {
	var signs []string
	for _, l := range ls {
		signs = append(signs, l.Sign)
	}
	return signs
}

// hands returns the learners waiting for help, longest wait first.
func (ls learners) hands() []*learner {
	up := slices.DeleteFunc(slices.Collect(maps.Values(ls)), func(l *learner) bool { return l.Raised.IsZero() })
	slices.SortFunc(up, func(a, b *learner) int {
		if c := a.Raised.Compare(b.Raised); c != 0 {
			return c
		}
		return cmp.Compare(a.ID, b.ID)
	})
	return up
}

// help lowers the hand of the learner with the given nickname.
func (ls learners) help(sign string) {
	for _, l := range ls.hands() {
		if l.Sign == sign {
			l.Helped, l.Raised = l.Hand, time.Time{}
		}
	}
}
