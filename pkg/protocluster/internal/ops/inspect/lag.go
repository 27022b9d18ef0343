package inspect

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
)

// This file answers one question for every sort of background work: how long has the oldest thing that should have happened
// been waiting?

const (
	// StuckAfter is the lag from which work is logged as overdue. The alert rules have the same threshold.
	StuckAfter = 15 * time.Minute
	// Patience is how long a call may be retried before it counts as overdue.
	Patience = 5 * time.Minute
	// maxRun is the same for a running call of a limited method, unless those usually take long. A member that has just started
	// doesn't know that, so this is as long as an alert within 20 minutes allows.
	maxRun = 13 * time.Minute
)

// A Backlog identifies one sort of work of one kind.
type Backlog struct {
	Kind string
	Work string // "calls", "reminders", "projection" or "index"
}

// A Projection describes a state.Projection, as its store shows it.
type Projection struct {
	Kind, Source string // its own kind, and that of its events
	Hosted       bool
	Position     uint64 // of the last event that it has handled

	// These describe the first event that it has not handled. They are zero if there is none.
	Next         Identity
	NextVersion  uint64
	NextPosition uint64
	Lag          time.Duration // its age
	Replays      bool          // it was saved before the projection was first registered

	// Overdue is the time at its Position, or its Lag if that is far too large. Only a queuestats.Watch sets it.
	Overdue time.Duration
}

// An Index describes a state.Index that may be incomplete.
type Index struct {
	Kind, Name string
	Scanned    string // the identity that its build has reached; set only by Tables.UnbuiltIndexes
	Hosted     bool
	Lag        time.Duration // since it was last complete or made progress
	Error      string        // why it makes none, if that is known
}

// Derived describes the data that members derive from a database in the background.
type Derived struct {
	Projections []Projection
	Indexes     []Index
}

// ObserveDerived records what has been found in the database with the given name, or nothing if another member looks.
func (n *Node) ObserveDerived(database string, found Derived) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.derived == nil {
		n.derived = make(map[string]Derived)
	}
	n.derived[database] = found
}

type indexName struct{ kind, name string }

// An indexState is what a host knows about one of its indexes.
type indexState struct {
	progressed time.Time
	err        error
}

// ObserveIndex records that an index of a hosted kind was last complete or made progress at the given time, and why it has not since.
// A zero time removes the record. The lag is computed on demand, so it also grows while the indexer hangs.
func (n *Node) ObserveIndex(kind, name string, progressed time.Time, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.indexes == nil {
		n.indexes = make(map[indexName]indexState)
	}
	n.indexes[indexName{kind, name}] = indexState{progressed, err}
	if progressed.IsZero() {
		delete(n.indexes, indexName{kind, name})
	}
}

// OwnIndexes returns the indexes of the kinds that the node hosts, in order.
func (n *Node) OwnIndexes() (all []Index) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for id, s := range n.indexes {
		ix := Index{Kind: id.kind, Name: id.name, Hosted: true, Lag: time.Since(s.progressed)}
		if s.err != nil {
			ix.Error = s.err.Error()
		}
		all = append(all, ix)
	}
	slices.SortFunc(all, func(a, b Index) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })
	return all
}

// Derived returns the node's own indexes, and what it has last found in the databases for which it takes the census.
func (n *Node) Derived() Derived {
	all := Derived{Indexes: n.OwnIndexes()}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, database := range slices.Sorted(maps.Keys(n.derived)) {
		all.Projections = append(all.Projections, n.derived[database].Projections...)
		all.Indexes = append(all.Indexes, n.derived[database].Indexes...)
	}
	return all
}

// Overrun returns the age of the oldest running call if that is far more than usual, and otherwise zero.
func (w *MethodWork) Overrun() time.Duration {
	if oldest := w.ByStatus[callstatus.Running].Oldest; oldest >= max(maxRun, 2*w.Usual) {
		return oldest
	}
	return 0
}

// chanceFailures is how often a call of a limited method may fail by chance, while others succeed. Each retry waits for the whole
// queue, so the age of such a call says nothing.
const chanceFailures = 3

// lag returns the part of the answer that the census knows. A call that only waits for its receiver is left to the sweeper, which
// sees all of them. A pause or a queue that moves is no lag, even for a retry that waits in it.
func (w *MethodWork) lag() time.Duration {
	lag := max(w.Stalled, w.Ignored, w.Overrun())
	unlucky := w.Usual > 0 && w.Failures <= chanceFailures
	if failing := w.ByStatus[callstatus.Failing].Oldest; failing >= Patience && !w.Paused && !unlucky {
		lag = max(lag, failing)
	}
	return lag
}

// Lags returns the answer for all work that the node knows of.
func (n *Node) Lags() map[Backlog]time.Duration {
	lags := make(map[Backlog]time.Duration)
	note := func(kind, work string, lag time.Duration) {
		lags[Backlog{kind, work}] = max(lags[Backlog{kind, work}], lag)
	}
	for kind, age := range n.OutboxAge.ByKind() {
		note(kind, "calls", age)
	}
	methods := n.Work()
	for i := range methods {
		note(methods[i].Kind, "calls", methods[i].lag())
	}
	for kind, lag := range n.ReminderLag.ByKind() {
		note(kind, "reminders", lag)
	}
	derived := n.Derived()
	for _, p := range derived.Projections {
		note(p.Kind, "projection", p.Overdue)
	}
	for _, ix := range derived.Indexes {
		note(ix.Kind, "index", ix.Lag)
	}
	return lags
}
