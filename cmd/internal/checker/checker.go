// Package checker is the lab's invariant checker. It checks a cluster from the outside,
// using a client's requests and replies and the activations' accesses to the ledger. All
// events are timestamped with the checker's own clock.
//
// An activation starts when it loads its state from the ledger, and is replaced when
// another activation of the same user starts. A replaced activation may still finish
// requests that were sent earlier. It is a violation if it replies to a later request, or
// if the ledger accepts one of its writes. A rejected write is not a violation, because a
// process can be paused between its last lease check and its write.
//
// A [Checker] is safe for concurrent use. It starts no goroutines and discards events
// older than 30 minutes.
package checker

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/internal/ledger"
)

// Slow is the latency above which a user counts as unavailable.
const Slow = 300 * time.Millisecond

const (
	retention     = 30 * time.Minute
	maxViolations = 10_000
)

// A Checker records events and checks them for violations.
type Checker struct {
	userCount int // number of users under load

	mu          sync.Mutex // guards the fields below
	users       map[string]*user
	unavailable int
	cells       []Cell
	outages     []Outage
	violations  []Violation
	views       []View
	evictions   Evictions
}

// user holds what the checker has observed of one user.
type user struct {
	home      string
	recorded  int64
	visits    int64            // last acknowledged visit count, if visits are persisted
	begun     map[string]begun // activations by ID
	newest    begun
	downSince time.Time // start of the current outage; zero if the user is available
	visited   *visit    // set only for a quiet user
}

// begun records the start of an activation.
type begun struct {
	claim ledger.Claim
	at    time.Time
	index int // position among the user's activations
}

// New returns a checker for the given number of users.
func New(users int) *Checker { return &Checker{userCount: users, users: make(map[string]*user)} }

// An Answer is a user's reply.
type Answer struct {
	Claim    ledger.Claim
	Recorded int64 // last number that the activation has seen written
	Visits   int64 // visit count including this request; 0 if visits are not persisted
}

// Answered records the reply to a request made at the time sent. If wrote is true, the
// reply acknowledges a write.
func (w *Checker) Answered(sent time.Time, a Answer, wrote bool) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	u, c := w.user(a.Claim.User), w.cell(now)
	if c.Answers == nil {
		c.Answers = make(map[string]int)
	}
	c.Answers[a.Claim.Member]++
	c.Counts.Answered++
	if wrote {
		c.Counts.Recorded++
	}
	if a.Visits > 0 {
		c.Counts.Visited++
	}
	u.home = a.Claim.Member
	w.check(u, now, sent, a)
	u.recorded, u.visits = max(u.recorded, a.Recorded), max(u.visits, a.Visits)
	if u.downSince.IsZero() && now.Sub(sent) > Slow {
		w.startOutage(u, now, sent)
	}
	if !u.downSince.IsZero() {
		w.outages = append(w.outages, Outage{User: a.Claim.User, From: u.downSince, To: now})
		u.downSince = time.Time{}
		w.unavailable--
	}
}

// check checks a reply for violations.
func (w *Checker) check(u *user, now, sent time.Time, a Answer) {
	from, known := u.begun[a.Claim.Activation]
	switch newest := u.newest; {
	case !known:
		w.violation(now, Stale, a.Claim, "reply from an activation that never loaded its state")
	case from.index < newest.index && newest.at.Before(sent):
		w.violation(now, Stale, a.Claim, "%s replied to a request sent %v after %s took over%s",
			a.Claim.Member, sent.Sub(newest.at).Round(time.Millisecond), other(a.Claim, newest.claim), tokens(a.Claim, newest.claim))
		w.violation(now, Overlap, a.Claim, "%s and %s both replied", a.Claim.Member, other(a.Claim, newest.claim))
	}
	if a.Recorded < u.recorded {
		w.violation(now, Lost, a.Claim, "write %d was acknowledged, but %s has seen only write %d", u.recorded, a.Claim.Member, a.Recorded)
	}
	if a.Visits > 0 && a.Visits <= u.visits {
		w.violation(now, Forgotten, a.Claim, "visit %d was acknowledged, but %s "+
			"counted the next visit as %d", u.visits, a.Claim.Member, a.Visits)
	}
}

// other describes d for a message about c.
func other(c, d ledger.Claim) string {
	if c.Member == d.Member {
		return "a newer activation on the same member"
	}
	return d.Member
}

func tokens(c, d ledger.Claim) string {
	if c.Epoch == 0 {
		return ""
	}
	return fmt.Sprintf(" (fencing token %d.%d is older than %d.%d)", c.Epoch, c.Counter, d.Epoch, d.Counter)
}

// An Outcome classifies a failed request.
type Outcome int

// Outcomes of failed requests.
const (
	NotExecuted Outcome = iota
	Unknown
	Refused // the user replied with an error
)

// Failed records the failure of a request made to the named user at the time sent.
func (w *Checker) Failed(name string, sent time.Time, o Outcome) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	u, c := w.user(name), w.cell(now)
	switch o {
	case NotExecuted:
		c.Counts.NotExecuted++
	case Unknown:
		c.Counts.Unknown++
	case Refused:
		c.Counts.Failed++
	}
	if u.downSince.IsZero() {
		w.startOutage(u, now, sent)
	}
}

func (w *Checker) startOutage(u *user, now, since time.Time) {
	u.downSince = since
	w.unavailable++
	c := w.cell(now)
	c.Unavailable = max(c.Unavailable, w.unavailable)
}

// Saw records a cluster view.
func (w *Checker) Saw(epoch uint64, members []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.views = append(w.views, View{At: time.Now(), Epoch: epoch, Members: slices.Sorted(slices.Values(members))})
}

// Began implements [semaphore.Observer].
func (w *Checker) Began(c ledger.Claim) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	u := w.user(c.User)
	if _, again := u.begun[c.Activation]; again {
		return
	}
	b := begun{claim: c, at: now, index: u.newest.index + 1}
	u.begun[c.Activation], u.newest = b, b
	if isQuiet(c.User) {
		return
	}
	cell := w.cell(now)
	if cell.Begun == nil {
		cell.Begun = make(map[string]Wave)
	}
	wave := cell.Begun[c.Member]
	if wave.N == 0 {
		wave.First = now
	}
	wave.N, wave.Last = wave.N+1, now
	cell.Begun[c.Member] = wave
}

// Wrote implements [semaphore.Observer].
func (w *Checker) Wrote(c, _ ledger.Claim) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	u := w.user(c.User)
	if from, known := u.begun[c.Activation]; known && from.index < u.newest.index {
		w.violation(now, Overlap, c, "a write by %s was accepted %v after %s took over", c.Member,
			now.Sub(u.newest.at).Round(time.Millisecond), other(c, u.newest.claim))
	}
}

// Refused implements [semaphore.Observer].
func (w *Checker) Refused(ledger.Claim, ledger.Claim) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cell(time.Now()).Counts.Refused++
}

// Report returns the recorded events from since until now.
func (w *Checker) Report(since time.Time) *Report {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	r := &Report{Since: since, Until: now, Users: w.userCount, Unavailable: w.unavailable, Homes: make(map[string]string)}
	r.Evictions = w.evictions
	if len(w.views) > 0 {
		last := w.views[len(w.views)-1]
		r.Epoch, r.Members = last.Epoch, last.Members
	}
	for name, u := range w.users {
		if u.home != "" {
			r.Homes[name] = u.home
		}
		if !u.downSince.IsZero() {
			r.Outages = append(r.Outages, Outage{User: name, From: u.downSince})
		}
	}
	for _, c := range w.cells {
		if c.At.Add(Tick).After(since) {
			c.Answers, c.Begun = maps.Clone(c.Answers), maps.Clone(c.Begun)
			r.Cells = append(r.Cells, c)
		}
	}
	r.Outages = append(r.Outages, after(w.outages, since, func(o Outage) time.Time { return o.To })...)
	r.Violations = after(w.violations, since, func(b Violation) time.Time { return b.At })
	r.Views = after(w.views, since, func(v View) time.Time { return v.At })
	if older := len(w.views) - len(r.Views); older > 0 {
		r.Before = w.views[older-1].Members
	}
	return r
}

// after returns the elements of all whose time is not before since.
func after[T any](all []T, since time.Time, at func(T) time.Time) []T {
	var some []T
	for _, one := range all {
		if !at(one).Before(since) {
			some = append(some, one)
		}
	}
	return some
}

func (w *Checker) user(name string) *user {
	u := w.users[name]
	if u == nil {
		u = &user{begun: make(map[string]begun)}
		w.users[name] = u
	}
	return u
}

// cell returns the cell for now. Starting a new cell also discards expired events.
func (w *Checker) cell(now time.Time) *Cell {
	at := now.Truncate(Tick)
	if n := len(w.cells); n == 0 || w.cells[n-1].At.Before(at) {
		w.discardBefore(now.Add(-retention))
		w.cells = append(w.cells, Cell{At: at, Unavailable: w.unavailable})
	}
	return &w.cells[len(w.cells)-1]
}

func (w *Checker) discardBefore(before time.Time) {
	if len(w.cells) == 0 || w.cells[0].At.After(before) {
		return
	}
	w.cells = slices.DeleteFunc(w.cells, func(c Cell) bool { return c.At.Before(before) })
	w.outages = slices.DeleteFunc(w.outages, func(o Outage) bool { return o.To.Before(before) })
	w.violations = slices.DeleteFunc(w.violations, func(b Violation) bool { return b.At.Before(before) })
}

func (w *Checker) violation(now time.Time, kind Kind, c ledger.Claim, format string, args ...any) {
	if len(w.violations) < maxViolations {
		text := fmt.Sprintf(format, args...)
		w.violations = append(w.violations, Violation{At: now, Kind: kind, User: c.User, Member: c.Member, Text: text})
	}
}
