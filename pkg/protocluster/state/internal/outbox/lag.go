package outbox

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file measures the lag of posted messages: how long a message has been waiting without a good reason. The sweeper reports the lag
// as a metric, and warns if it is very long, because the message's receiver is then probably stuck.
//
// A limit or a pause is a good reason to wait. Suppose that order.Charge is limited to 10 calls a second, and that 12,000 calls are
// queued for it. The last of them waits for 20 minutes, and so does any message that is blocked behind it, although nothing is wrong.
//
// The store doesn't record why a message has waited, so the sweeper estimates the lag in two steps:
//
//  1. It finds how long the message has been due.
//  2. It leaves out all the time up to the last moment at which it saw any calls queued for the receiver's kind, or a pause of that kind.
//
// The second step would hide a stuck receiver for as long as its kind has a queue. It is therefore skipped for a receiver that has been
// notified several times without effect.

const (
	// queueCheckEvery is how often, at most, the sweeper asks the store whether a kind has queued calls.
	queueCheckEvery = 10 * time.Second
	// ignoredNotifications is the number of notifications without progress after which a receiver counts as stuck.
	ignoredNotifications = 3
)

// observeLag records the lag of message, and warns if the message is overdue. The sweeper calls it when it finds a message that could be
// delivered now. The argument isHosted reports whether any member hosts the kind of the message's receiver.
func (s *sweeper) observeLag(ctx context.Context, message scan.Head, isHosted bool) {
	// Due is when the message was meant to run, so the wait counts from then. Wake is the earliest time of its next attempt. A schedule
	// may post a call long after it was due, and the call can't run before its Wake, so a first attempt counts from the later of the two.
	isFirstAttempt := message.Attempts == 0
	waited := s.now().Sub(message.Due)
	if isFirstAttempt {
		waited = min(waited, s.now().Sub(message.Wake))
	}

	lag := waited
	if isHosted { // without a host, the message would be waiting even if there were no limit or pause
		lag = s.unexplainedWait(ctx, message, waited)
	}
	inspect.Of(s.node).OutboxAge.Observe(message.To.Kind, lag) // the metric

	// A receiver with a host may be in the middle of a long handler for the message, so it gets until StuckAfter. One without a host
	// cannot have begun, so it gets much less time.
	isOverdue := lag > inspect.StuckAfter || !isHosted && lag > unhostedOverdueAfter
	if isOverdue && isFirstAttempt { // the warning is only for a message that has no failed attempt to explain its lag
		s.warn("state: a posted message is overdue; its receiver must be hosted, keep its state in the sender's database"+
			" and finish handling it",
			"id", message.ID, "to", message.To.String(), "hosted", isHosted)
	}
}

// unexplainedWait takes the time that message has waited, and returns the part of it that no limit or pause explains.
func (s *sweeper) unexplainedWait(ctx context.Context, message scan.Head, waited time.Duration) time.Duration {
	history := s.receivers[message.To] // the record of the recent notifications to the receiver; nil if there were none
	switch {
	case history != nil && history.hasPermit:
		// The receiver has answered that it is running a limited call. Its own member warns if that call takes too long.
		return 0
	case history != nil && history.showsStuckOn(message):
		return waited
	case waited < queueCheckEvery:
		// Such a short wait causes no warning, so it isn't worth a read of the store.
		return waited
	}

	sinceLastQueue := s.now().Sub(s.lastQueuedAt(ctx, message.To.Kind))
	return min(waited, sinceLastQueue)
}

// showsStuckOn reports whether the receiver has made no progress despite several notifications, of which the latest was about message
// and was sent after message could be delivered.
func (r *receiverHistory) showsStuckOn(message scan.Head) bool {
	wasNotified := r.messageID == message.ID && r.notifiedAt.After(message.Wake)
	return wasNotified && r.sentWithoutProgress >= ignoredNotifications
}

// A queueCheck is what the sweeper remembers about the queued calls of one kind.
type queueCheck struct {
	checkedAt    time.Time // when it last looked
	lastQueuedAt time.Time // when it last found queued calls or a pause; zero if it never has
}

// lastQueuedAt returns when the sweeper has last seen kind with queued calls or a pause, or the zero time if it never has. It first
// asks the store, unless it has done so recently.
func (s *sweeper) lastQueuedAt(ctx context.Context, kind string) time.Time {
	check := s.queueChecks[kind]
	if s.now().Sub(check.checkedAt) < queueCheckEvery {
		return check.lastQueuedAt
	}

	check.checkedAt = s.now()
	var queuedMethods []string // stays empty if the call fails, which callStore logs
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

// notePauses records that each paused kind has a good reason to wait now. Every sweep calls it.
//
// The checks of lastQueuedAt could miss a pause. The sweeper doesn't measure a blocked message, so it may first look at one after the
// pause has ended and the queue has emptied. The whole pause would then count as lag.
func (s *sweeper) notePauses(now time.Time) {
	for _, pause := range inspect.Of(s.node).Pauses() {
		s.queueChecks[pause.Kind] = queueCheck{checkedAt: now, lastQueuedAt: now}
	}
}
