package outbox

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file measures the lag of posted messages, for the metrics and for the warning that a message is overdue.
//
// A message's lag is how long it has been waiting without a good reason. A limit or a pause is a good reason, whether it has delayed
// the message itself or an earlier one that has blocked it. The store doesn't record such delays, so the sweeper counts only the time
// since the receiver's kind last had a queue or a pause. That would hide a stuck receiver while its kind has a queue, so the whole
// wait counts if the receiver ignores its notifications.

const (
	// queueCheckEvery is how often the sweeper asks the store whether a kind has a queue. It doesn't ask for a shorter wait than this.
	queueCheckEvery = 10 * time.Second
	// ignoredNotifications is the number of notifications after which a message that is still there counts as stuck.
	ignoredNotifications = 3
)

// observeLag records the lag of the deliverable message h, and warns if it is overdue. The argument hosted reports whether a member
// hosts its receiver.
func (s *sweeper) observeLag(ctx context.Context, h scan.Head, hosted bool) {
	isFirstAttempt := h.Attempts == 0

	// Due is when the message was meant to run, and Wake is the earliest time of its next attempt. A failure postpones Wake, so the wait
	// normally counts from Due. But a schedule may post a call long after it was due, so a first attempt counts from the later of the two.
	waited := s.now().Sub(h.Due)
	if isFirstAttempt {
		waited = min(waited, s.now().Sub(h.Wake))
	}
	lag := waited
	if hosted {
		lag = s.withoutQueueing(ctx, h, waited)
	}
	inspect.Of(s.node).OutboxAge.Observe(h.To.Kind, lag)

	// A hosted receiver may be running the message, so it gets until StuckAfter, which is much longer. Any other cannot have begun.
	overdue := lag > inspect.StuckAfter || !hosted && lag > unhostedOverdueAfter
	if overdue && isFirstAttempt {
		s.warn("state: a posted message is overdue; its receiver must be hosted, keep its state in the sender's database"+
			" and finish handling it",
			"id", h.ID, "to", h.To.String(), "hosted", hosted)
	}
}

// withoutQueueing returns the part of the time that h has waited which a limit or a pause does not explain.
func (s *sweeper) withoutQueueing(ctx context.Context, h scan.Head, waited time.Duration) time.Duration {
	receiver := s.receivers[h.To] // nil unless it has been notified recently
	switch {
	case receiver != nil && receiver.hasPermit: // it is running a limited call, and its own member warns if that takes long
		return 0
	case receiver != nil && receiver.ignores(h):
		return waited
	case waited < queueCheckEvery: // not worth a read
		return waited
	}
	lastQueuedAt := s.lastQueuedAt(ctx, h.To.Kind)
	return min(waited, s.now().Sub(lastQueuedAt))
}

// ignores reports whether the receiver has been notified of h several times, and at least once since h became deliverable.
func (r *receiverHistory) ignores(h scan.Head) bool {
	wasNotified := r.messageID == h.ID && r.notifiedAt.After(h.Wake)
	return wasNotified && r.sentWithoutProgress >= ignoredNotifications
}

// A queueCheck caches the answer of lastQueuedAt for one kind.
type queueCheck struct {
	checkedAt    time.Time
	lastQueuedAt time.Time
}

// lastQueuedAt returns when the sweeper has last seen kind with a queue or a pause, or zero if it never has.
func (s *sweeper) lastQueuedAt(ctx context.Context, kind string) time.Time {
	check := s.queueChecks[kind]
	if s.now().Sub(check.checkedAt) < queueCheckEvery {
		return check.lastQueuedAt
	}

	check.checkedAt = s.now()
	var queuedMethods []string
	s.callStore(ctx, func(ctx context.Context) (err error) {
		queuedMethods, err = s.store.QueuedMethods(ctx, kind)
		return err
	})
	if len(queuedMethods) > 0 {
		check.lastQueuedAt = check.checkedAt
	}
	s.queueChecks[kind] = check
	return check.lastQueuedAt
}

// notePauses counts each paused kind as having a queue now. Each sweep calls it, because once a pause has ended, its queue may be
// empty before the sweeper finds the messages that it has blocked.
func (s *sweeper) notePauses(now time.Time) {
	for _, p := range inspect.Of(s.node).Pauses() {
		s.queueChecks[p.Kind] = queueCheck{checkedAt: now, lastQueuedAt: now}
	}
}
