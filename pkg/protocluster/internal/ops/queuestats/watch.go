package queuestats

import (
	"slices"
	"strconv"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// IsHosted reports whether a member hosts kind, even one that is leaving.
func IsHosted(node *cluster.Cluster, kind string) bool {
	return slices.ContainsFunc(node.View().Members, func(m cluster.Member) bool { return m.Hosts(kind) })
}

// A Watch compares successive censuses, because one cannot show whether work moves. Even that of a kind without a host may, if
// another service shares the database. The zero value is ready to use.
type Watch struct{ queues, derived positions }

// positions holds the times at which the positions of the last census were first seen.
type positions map[position]time.Time

type position struct{ kind, name, at string }

// keep adds p to next, and returns for how long it has been in ps.
func (ps positions) keep(p position, next positions) time.Duration {
	next[p] = ps[p]
	if next[p].IsZero() {
		next[p] = time.Now()
	}
	return time.Since(next[p])
}

// Queues sets the Stalled of each queue without a host to the time for which it has had the same first call.
func (w *Watch) Queues(methods []inspect.MethodWork) {
	next := make(positions)
	for i := range methods {
		if m := &methods[i]; !m.Hosted && !m.Paused && m.ByStatus[callstatus.Queued].Count > 0 {
			m.Stalled = w.queues.keep(position{m.Kind, m.Method, strconv.FormatInt(m.FirstQueued.UnixMilli(), 10)}, next)
		}
	}
	w.queues = next
}

// farBehind is the lag at which a projection is overdue although it moves.
const farBehind = time.Hour

// Derived sets the Lag of each index to the time for which its build has been at the same identity, and the Overdue of each projection.
func (w *Watch) Derived(d inspect.Derived) {
	next := make(positions)
	for i := range d.Indexes {
		ix := &d.Indexes[i]
		ix.Lag = w.derived.keep(position{ix.Kind, ix.Name, ix.Scanned}, next)
	}
	for i := range d.Projections {
		p := &d.Projections[i]
		p.Overdue = min(p.Lag, w.derived.keep(position{kind: p.Kind, at: strconv.FormatUint(p.Position, 10)}, next))
		if p.Lag >= farBehind && !p.Replays {
			p.Overdue = p.Lag
		}
	}
	w.derived = next
}
