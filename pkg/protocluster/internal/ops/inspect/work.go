package inspect

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// A Hold is a row of a driver.Hold. It has ended unless its message has the same Wake.
type Hold struct {
	ID           string
	Wake, Queued time.Time
	Crashes      int
}

// A Schedule describes what a store keeps about a schedule, besides the [Reminder] for its next time.
type Schedule struct {
	Key        string // that of the reminder
	Cron, Zone string
	Serial     uint64 // of the reminder to which the calendar applies
	Call       string // ID of its unfinished call, or empty
}

// A Pause mirrors driver.Pause, which converts to it.
type Pause struct {
	Kind   string
	Method string // empty if it applies to the whole kind
	Since  time.Time
}

// Pauses is a list of pauses.
type Pauses []Pause

// Include reports whether a method of kind is paused. For reminders and untyped messages, method is empty.
func (ps Pauses) Include(kind, method string) bool {
	return slices.ContainsFunc(ps, func(p Pause) bool { return p.Kind == kind && (p.Method == "" || p.Method == method) })
}

// Distinct sorts ps by kind and method, and keeps only the oldest of those that several databases hold.
func (ps Pauses) Distinct() Pauses {
	slices.SortFunc(ps, func(a, b Pause) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Method, b.Method), a.Since.Compare(b.Since))
	})
	return slices.CompactFunc(ps, func(a, b Pause) bool { return a.Kind == b.Kind && a.Method == b.Method })
}

// ObservePauses records the pauses that have just been read from the database with the given name.
func (n *Node) ObservePauses(database string, found Pauses) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.pauses == nil {
		n.pauses = make(map[string]Pauses)
	}
	n.pauses[database] = found
}

// Pauses returns the pauses that the node last read from its databases, ordered by kind and method.
func (n *Node) Pauses() Pauses {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Concat(slices.Collect(maps.Values(n.pauses))...).Distinct()
}
