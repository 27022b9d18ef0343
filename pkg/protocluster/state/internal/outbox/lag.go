package outbox

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file tells a late message from one that has merely been queued. The sweeper (sweep.go) reports the former.
//
// The sweeper measures how late messages are. A message that has waited for a limit or a pause, or was blocked by one
// that has, is old but not late. The outbox doesn't show which messages those are, so the sweeper estimates it from
// when their kind last had a queue or a pause, and from whether their receiver ignores its notifications.

const (
	// queueCheckEvery is how often the sweeper asks whether a kind has a queue, while it finds messages that are this old.
	queueCheckEvery = 10 * time.Second
	// ignoredNotifications is the number of notifications after which a message that is still there counts as stuck.
	ignoredNotifications = 3
)

// A queueSighting holds what the sweeper has seen of the queues and pauses of one kind.
type queueSighting struct {
	checkedAt time.Time
	seenAt    time.Time // when the kind last had a queue or a pause; zero if never
}

// notePauses records which kinds are paused, because after a pause their queues may already be empty when the sweeper
// finds the old messages that were blocked.
func (s *sweeper) notePauses(now time.Time) {
	for _, p := range inspect.Of(s.node).Pauses() {
		s.queues[p.Kind] = queueSighting{checkedAt: now, seenAt: now}
	}
}

// ageWithoutQueueing returns the part of the age of h that a limit or a pause does not explain.
func (s *sweeper) ageWithoutQueueing(ctx context.Context, h scan.Head, age time.Duration) time.Duration {
	if r := s.receivers[h.To]; r != nil && r.hasPermit { // its member warns if that call takes long
		return 0
	}
	if age < queueCheckEvery || s.isStuck(h) {
		return age
	}

	q := s.queues[h.To.Kind]
	if s.now().Sub(q.checkedAt) >= queueCheckEvery {
		q.checkedAt = s.now()
		s.callStore(ctx, func(ctx context.Context) error {
			queued, err := s.store.QueuedMethods(ctx, h.To.Kind)
			if len(queued) > 0 {
				q.seenAt = q.checkedAt
			}
			return err
		})
		s.queues[h.To.Kind] = q
	}
	return min(age, s.now().Sub(q.seenAt))
}

// isStuck reports whether the receiver of h has been notified about it several times since it became deliverable.
func (s *sweeper) isStuck(h scan.Head) bool {
	r := s.receivers[h.To]
	return r != nil && r.messageID == h.ID && r.notifiedAt.After(h.Wake) && r.sentWithoutProgress >= ignoredNotifications
}
