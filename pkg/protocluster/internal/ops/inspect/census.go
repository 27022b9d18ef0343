package inspect

import (
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
)

// MethodWork describes the posted and scheduled calls of one method. Package census measures it.
type MethodWork struct {
	Kind, Method string // Method is empty for untyped messages

	ByStatus  [callstatus.Parked + 1]Tally
	Estimated bool // the kind has too many calls to read them all
	Paused    bool
	Hosted    bool

	BehindFailures int // those of the calls with the status Behind that follow one that has failed

	FailingFor time.Duration // of the call that has been failing the longest, unless it is parked
	Failures   int           // the most failed attempts of any call with the status Failing
	Error      string        // the last error of that call, or else of a parked one
	Longest    string        // the ID of the call that has been running the longest
	Receiver   string        // the identity that it is addressed to

	FirstQueued time.Time     // when the first call of the queue joined it
	Usual       time.Duration // how long a successful call runs on average; zero if it is unknown
	Ignored     time.Duration // the longest time for which a queued call has had its turn without starting, if that is over a minute
	IgnoredBy   string        // its receiver
	Remaining   time.Duration // until the calls that wait for the limit are done; zero if there are none, or it is unknown
	Stalled     time.Duration // for how much longer than usual no queued call has started

	Groups []Group // those with the most waiting calls, largest first
}

// A Group is a group of a limited method's calls.
type Group struct {
	Name    string
	Waiting int
}

// A Tally counts the calls with one status.
type Tally struct {
	Count  int
	Oldest time.Duration // how long one has been running, queued or failing, or else past its due time
}

// Waiting returns the number of calls that wait only for the limit: those that are queued, or behind a call that has not failed.
func (w *MethodWork) Waiting() int {
	return w.ByStatus[callstatus.Queued].Count + w.ByStatus[callstatus.Blocked].Count - w.BehindFailures
}

// ObserveWork records the census of the database with the given name, or nil if another member takes it.
func (n *Node) ObserveWork(database string, found []MethodWork) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.work == nil {
		n.work = make(map[string][]MethodWork)
	}
	n.work[database] = found
}

// Work returns the latest census of the databases for which the node takes it.
func (n *Node) Work() []MethodWork {
	n.mu.Lock()
	defer n.mu.Unlock()
	var all []MethodWork
	for _, database := range slices.Sorted(maps.Keys(n.work)) {
		for _, w := range n.work[database] {
			// Two delivery kinds may use the same database.
			if !slices.ContainsFunc(all, func(other MethodWork) bool { return other.Kind == w.Kind && other.Method == w.Method }) {
				all = append(all, w)
			}
		}
	}
	return all
}
