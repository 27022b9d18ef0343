package oneway

import (
	"context"
	"errors"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
)

var errUnhosted = errors.New("oneway: no member hosts the kind")

// isListed reports whether any member has kind, even one that is leaving.
func (s *Sender) isListed(kind string) bool {
	return slices.ContainsFunc(s.Roster.View().Members, func(m roster.Member) bool { return slices.Contains(m.Kinds, kind) })
}

// awaitHost sets an unrouted queue aside until a member hosts its kind, or this node shuts down. Only the first call for a kind waits for
// that, so the queues of a kind that has been removed share one goroutine.
func (s *Sender) awaitHost(ctx context.Context, unrouted window.Unrouted[key]) {
	kind := unrouted.Grain.id.Kind
	s.mu.Lock()
	s.unhosted[kind] = append(s.unhosted[kind], unrouted)
	isFirst := len(s.unhosted[kind]) == 1
	s.mu.Unlock()
	if !isFirst {
		return
	}

	for failures := 1; !s.closing.Load() && !s.isListed(kind) && pause(ctx, failures, maxPause); failures++ {
		if failures >= warnAfter && s.warnedHeld.Allow(warnInterval) {
			s.System.Logger().Warn("cluster: one-way messages are waiting on this node, because no member hosts their kind", "kind", kind)
		}
	}
	s.update("", func() report {
		defer delete(s.unhosted, kind)
		return report{Unrouted: s.unhosted[kind]}
	})
}
