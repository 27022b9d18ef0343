package census

import (
	"slices"
	"strconv"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/delivery"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// No member can say whether the work of a kind without a host moves. It still may, because another service can share the database.
// A series of censuses tells the two apart.

// IsHosted reports whether a member hosts kind, even one that is leaving.
func IsHosted(node *cluster.Cluster, kind string) bool {
	return slices.ContainsFunc(node.View().Members, func(m cluster.Member) bool { return m.Hosts(kind) })
}

// A Watch remembers since when each piece of unhosted work has been at its position. The zero value is ready to use.
type Watch struct{ queues, builds positions }

// positions holds the times at which the positions of the last census were first seen.
type positions map[position]time.Time

type position struct{ kind, name, at string }

// keep adds p to next, and returns for how long it has been seen.
func (last positions) keep(p position, next positions) time.Duration {
	if next[p] = last[p]; next[p].IsZero() {
		next[p] = time.Now()
	}
	return time.Since(next[p])
}

// Queues sets the Stalled of each queue without a host to the time for which it has had the same first call.
func (w *Watch) Queues(methods []inspect.MethodWork) {
	next := make(positions)
	for i := range methods {
		if m := &methods[i]; !m.Hosted && !m.Paused && m.ByStatus[delivery.Queued].Count > 0 {
			m.Stalled = w.queues.keep(position{m.Kind, m.Method, strconv.FormatInt(m.FirstQueued.UnixMilli(), 10)}, next)
		}
	}
	w.queues = next
}

// Builds sets the Lag of each index to the time for which its build has been at the same identity.
func (w *Watch) Builds(indexes []inspect.Index) {
	next := make(positions)
	for i := range indexes {
		ix := &indexes[i]
		ix.Lag = w.builds.keep(position{ix.Kind, ix.Name, ix.Scanned}, next)
	}
	w.builds = next
}
