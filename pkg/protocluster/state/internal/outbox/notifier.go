package outbox

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file paces the sweeper's notifications. It limits how many are in flight, and backs off from each receiver that makes no progress.

const (
	// notificationTimeout limits the wait for a receiver to acknowledge a notification. One that has reached the mailbox
	// does not expire.
	notificationTimeout = 5 * time.Second
	// checkEvery is how often a notifier that has to wait looks at the notifications in flight.
	checkEvery = 10 * time.Millisecond
	// maxNotifications limits the notifications in flight for a backlog, so that it drains at the pace of the store. If none of them is
	// answered for stalledAfter, their receivers are assumed to be stuck, and those notifications no longer count toward the limit.
	maxNotifications = 500
	stalledAfter     = 400 * time.Millisecond
	// A receiver that makes no progress is notified with a backoff of up to maxIdleBackoff, or up to
	// maxFailedBackoff if it doesn't answer.
	maxIdleBackoff   = 8 * time.Second
	maxFailedBackoff = 30 * time.Second
	// maxReceivers limits the receivers whose backoff is remembered.
	maxReceivers = 100_000
)

// Notify tells a virtual actor to read its inbox, and to look for the messages of all senders. Losing or
// repeating a notification is harmless.
func Notify(node *cluster.Cluster, id cluster.Identity) *actor.Future {
	return NotifyWith(node, id, statepb.NewNotification())
}

// NotifyWith is like Notify, but sends the given message.
func NotifyWith(node *cluster.Cluster, id cluster.Identity, notification *statepb.Look) *actor.Future {
	return node.RequestFuture(id, notification, notificationTimeout) // a notification has no principal
}

// A notifier sends the notifications of a sweeper, and keeps stuck receivers from delaying the others.
type notifier struct {
	node      *cluster.Cluster
	onFailure func(ctx context.Context, about scan.Head, err error)

	paced, unpaced []sentNotification // notifications in flight; only the paced ones count toward maxNotifications
	lastPacedAt    time.Time          // when a paced notification was last sent
	receivers      map[cluster.Identity]*receiverHistory
	lost           map[cluster.Identity]*lostNotification
	newReceivers   int // number of receivers that have answered their first notification; the sweeper resets it
}

// now returns the time by which the member judges stored times. The history of notifications is compared with those.
func (n *notifier) now() time.Time { return inspect.Of(n.node).Now() }

// An urgency says whether a notification has to wait for the others that are in flight.
type urgency uint8

const (
	backlog urgency = iota // its message has been due for a while, so it waits, and counts toward maxNotifications
	justDue                // its message has only just become due, so it is sent at once
)

// A sentNotification is a notification about a deliverable message.
type sentNotification struct {
	about       scan.Head          // of a repeat, only To is set
	senders     []cluster.Identity // those that it names
	isRepeat    bool
	repeatsLeft int // how often it is repeated if it is lost

	history *receiverHistory
	result  *actor.Future
}

// A receiverHistory is the record of the recent notifications to one identity.
type receiverHistory struct {
	messageID            string    // ID of the message that it was last notified about
	attempts             int       // the Attempts of that message
	notifiedAt           time.Time // when it was notified
	backoffEnd           time.Time // end of the backoff
	sentWithoutProgress  int       // notifications without progress
	inFlight             int
	hasResult            bool // an earlier notification has ended
	failing              bool // the last notification was not answered
	cannotStart          bool // the last notification failed because the receiver could not be activated
	hasPermit            bool // according to its last answer, it is running a call under a limit
	hadExtraNotification bool // a newly due message has already had its one extra notification during this backoff

	sendersNamedFor string    // ID of the message of the last notification that named senders
	sendersNamedAt  time.Time // when that was sent
}

// needsSenders reports whether r must be told about the senders from that of h on, even though it is backing off. Other notifications
// don't make it look for their messages, so they must not displace this one.
func (r *receiverHistory) needsSenders(h scan.Head, now time.Time) bool {
	return !r.failing && (h.ID != r.sendersNamedFor || now.Sub(r.sendersNamedAt) >= maxIdleBackoff)
}

// noteAndDecide resets the backoff of r if h shows progress or a newly due message, and reports whether to notify r about h.
func (r *receiverHistory) noteAndDecide(h scan.Head, now time.Time) bool {
	progressed := h.ID != r.messageID || h.Attempts != r.attempts
	newlyDue := h.Wake.After(r.notifiedAt)
	switch {
	case newlyDue && !r.cannotStart:
		r.sentWithoutProgress = 0
		return true
	case newlyDue && !r.hadExtraNotification && now.Before(r.backoffEnd): // the receiver could not start, but may have recovered
		r.hadExtraNotification = true
		return true
	case !r.failing && progressed && now.Sub(r.notifiedAt) >= sweepEvery/2:
		r.sentWithoutProgress = 0
		r.backoffEnd = now
	}
	due := r.isIdle(now)
	r.hadExtraNotification = r.hadExtraNotification && !due
	return due
}

// isIdle reports whether the notifications to r and its backoff have ended.
func (r *receiverHistory) isIdle(now time.Time) bool {
	return r.inFlight == 0 && !now.Before(r.backoffEnd)
}

// notify notifies the receiver of h about senders, unless it is backing off. It returns false if the notification is for a backlog, and
// there was no room for it by the deadline.
func (n *notifier) notify(ctx context.Context, h scan.Head, senders []cluster.Identity, u urgency, deadline time.Time) bool {
	r := n.receivers[h.To]
	now := n.now()
	namesSenders := len(senders) > 0 && h.Wake.Equal(scan.Immediately()) // every read finds the messages with another Wake
	needed := r == nil || r.noteAndDecide(h, now) || namesSenders && r.needsSenders(h, now)
	if !needed {
		return true
	}

	sent := sentNotification{about: h, senders: senders}
	if u == justDue {
		sent.repeatsLeft = maxRepeats
	} else if !n.awaitRoom(ctx, deadline) {
		return false
	}

	r = n.send(sent, u)
	r.messageID = h.ID
	r.attempts = h.Attempts
	if namesSenders {
		r.sendersNamedFor = h.ID
		r.sendersNamedAt = r.notifiedAt
	}
	return true
}

// awaitRoom waits until fewer than maxNotifications are in flight. It returns false if the deadline passes or ctx is done.
func (n *notifier) awaitRoom(ctx context.Context, deadline time.Time) bool {
	for len(n.paced) >= maxNotifications {
		if time.Now().After(deadline) || !background.Sleep(ctx, checkEvery) {
			return false
		}
		n.paced = n.collectEnded(ctx, n.paced)
		if len(n.paced) >= maxNotifications && n.now().Sub(n.lastPacedAt) >= stalledAfter {
			n.unpaced = append(n.unpaced, n.paced...)
			n.paced = nil
		}
	}
	return true
}

// send sends a notification, and returns the record of its receiver.
func (n *notifier) send(sent sentNotification, u urgency) *receiverHistory {
	id := sent.about.To
	r := n.receivers[id]
	if r == nil {
		r = new(receiverHistory)
		if len(n.receivers) < maxReceivers {
			n.receivers[id] = r
		}
	}

	r.notifiedAt = n.now()
	r.sentWithoutProgress++
	r.inFlight++
	notification := newNotification(sent.senders...)
	notification.Repeat = sent.isRepeat
	sent.history = r
	sent.result = NotifyWith(n.node, id, notification)
	if u == justDue {
		n.unpaced = append(n.unpaced, sent)
	} else {
		n.paced = append(n.paced, sent)
		n.lastPacedAt = r.notifiedAt
	}
	return r
}

// isFailing reports whether the last notification to id was not answered.
func (n *notifier) isFailing(id cluster.Identity) bool {
	r := n.receivers[id]
	return r != nil && r.failing
}

// waitAndCheckOverload gives the latest notifications a moment to arrive, and reports whether to stop: one has been rejected for overload,
// or ctx is done.
func (n *notifier) waitAndCheckOverload(ctx context.Context) (stop bool) {
	wasRejected := func(sent sentNotification) bool {
		if !sent.result.Completed() {
			return false
		}
		_, err := sent.result.Result()
		return errors.Is(err, actor.ErrOverloaded)
	}
	return !background.Sleep(ctx, 2*checkEvery) || slices.ContainsFunc(n.unpaced, wasRejected)
}

// collectResults acts on the notifications that have ended, and forgets the receivers that no longer need a backoff.
func (n *notifier) collectResults(ctx context.Context) {
	n.paced = n.collectEnded(ctx, n.paced)
	n.unpaced = n.collectEnded(ctx, n.unpaced)
	now := n.now()
	maps.DeleteFunc(n.receivers, func(_ cluster.Identity, r *receiverHistory) bool {
		neededByStandby := r.hasPermit && now.Sub(r.notifiedAt) < 2*standbyEvery // a member that doesn't lead sweeps only so often
		return r.inFlight == 0 && now.Sub(r.backoffEnd) > r.maxBackoff() && !neededByStandby
	})
}

// resetBackoffs ends every backoff.
func (n *notifier) resetBackoffs() { n.receivers = make(map[cluster.Identity]*receiverHistory) }

// collectEnded records the results of the notifications that have ended, and returns the others.
func (n *notifier) collectEnded(ctx context.Context, notifications []sentNotification) (inFlight []sentNotification) {
	var failing sync.WaitGroup // n.failed may write to the store, which batches the writes if they are concurrent
	defer failing.Wait()
	for _, sent := range notifications {
		if !sent.result.Completed() {
			inFlight = append(inFlight, sent)
			continue
		}
		reply, err := sent.result.Result()
		done, _ := reply.(*statepb.Done)
		sent.history.hasPermit = done.GetHasPermit()
		if err != nil {
			failing.Go(func() { n.onFailure(ctx, sent.about, err) })
		} else if !sent.history.hasResult {
			n.newReceivers++
		}
		if isUnanswered(err) && sent.repeatsLeft > 0 {
			n.noteLost(sent.about.To, sent.repeatsLeft, sent.senders...)
		}
		sent.history.startBackoff(err)
		if onlyRepeated := sent.history.messageID == ""; onlyRepeated && sent.repeatsLeft == 0 {
			delete(n.receivers, sent.about.To) // the backoff of the repeats must not make the next pass skip the receiver
		}
	}
	return inFlight
}

// startBackoff starts the backoff after a notification that ended with err.
func (r *receiverHistory) startBackoff(err error) {
	_, r.cannotStart = errors.AsType[*cluster.ActivationError](err)
	r.hasResult = true
	r.failing = isUnanswered(err)
	r.inFlight--
	delay := backoff.Delay(r.sentWithoutProgress, sweepEvery, r.maxBackoff())
	r.backoffEnd = r.notifiedAt.Add(delay - sweepEvery/2) // end midway between two sweeps
}

// isUnanswered reports whether a notification that ended with err got no answer from its receiver.
func isUnanswered(err error) bool {
	_, answered := errors.AsType[*actor.ReplyError](err)
	return err != nil && !answered
}

func (r *receiverHistory) maxBackoff() time.Duration {
	if r.failing {
		return maxFailedBackoff
	}
	return maxIdleBackoff
}
