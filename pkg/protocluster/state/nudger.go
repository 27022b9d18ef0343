package state

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

const (
	// maxNudges limits the nudges in flight, so that a backlog drains at the pace of the store. If none of
	// them is answered for stalledAfter, their receivers are stuck, and they stop counting.
	maxNudges    = 500
	stalledAfter = 400 * time.Millisecond
	// A receiver that makes no progress is nudged with a backoff of up to maxIdleBackoff, or up to
	// maxFailedBackoff if it doesn't answer.
	maxIdleBackoff, maxFailedBackoff = 8 * time.Second, 30 * time.Second
	// maxReceivers limits the receivers whose backoff is remembered.
	maxReceivers = 100_000
)

// A nudger sends the nudges of a sweeper, and keeps stuck receivers from delaying the others.
type nudger struct {
	node   *cluster.Cluster
	failed func(ctx context.Context, about scan.Head, err error)

	counted, stalled []sentNudge // in flight
	progressed       time.Time   // when a counted nudge was last sent or answered
	receivers        map[cluster.Identity]*receiver
	found            int // receivers that have answered their first nudge; the sweeper resets it
}

// A sentNudge is a nudge about a deliverable message.
type sentNudge struct {
	about  scan.Head
	to     *receiver
	result *actor.Future
}

// A receiver is the record of the recent nudges to one identity.
type receiver struct {
	message     string    // ID of the message that it was last nudged about
	attempts    int       // of that message
	sent        time.Time // when it was nudged
	next        time.Time // end of the backoff
	tries       int       // nudges without progress
	inFlight    int
	known       bool // an earlier nudge has ended
	failing     bool // the last one was not answered
	cannotStart bool // because the activation failed
}

// wants reports whether to nudge r about h.
func (r *receiver) wants(h scan.Head, now time.Time) bool {
	switch {
	case r.cannotStart:
	case h.Wake.After(r.sent): // no earlier nudge covers it
		r.tries = 0
		return true
	case !r.failing && (h.ID != r.message || h.Attempts != r.attempts) && now.Sub(r.sent) >= sweepEvery/2:
		r.tries, r.next = 0, now
	}
	return r.inFlight == 0 && !now.Before(r.next)
}

// nudge nudges the receiver of h, unless it is backing off. It returns false if too many nudges are in
// flight, and the deadline has passed or ctx is done.
func (n *nudger) nudge(ctx context.Context, h scan.Head, deadline time.Time) bool {
	r := n.receivers[h.To]
	if r != nil && !r.wants(h, time.Now()) {
		return true
	}
	for len(n.counted) >= maxNudges {
		if time.Now().After(deadline) || !background.Sleep(ctx, minPollDelay) {
			return false
		}
		if n.counted = n.collect(ctx, n.counted); len(n.counted) >= maxNudges && time.Since(n.progressed) >= stalledAfter {
			n.stalled, n.counted = append(n.stalled, n.counted...), nil
		}
	}
	if r == nil {
		if r = new(receiver); len(n.receivers) < maxReceivers {
			n.receivers[h.To] = r
		}
	}
	n.progressed = time.Now()
	r.message, r.attempts, r.sent, r.tries, r.inFlight = h.ID, h.Attempts, n.progressed, r.tries+1, r.inFlight+1
	n.counted = append(n.counted, sentNudge{h, r, nudge(n.node, h.To)})
	return true
}

// update acts on the nudges that have ended, and forgets the receivers that no longer need a backoff.
func (n *nudger) update(ctx context.Context) {
	n.counted, n.stalled = n.collect(ctx, n.counted), n.collect(ctx, n.stalled)
	now := time.Now()
	maps.DeleteFunc(n.receivers, func(_ cluster.Identity, r *receiver) bool {
		return r.inFlight == 0 && now.Sub(r.next) > r.maxBackoff()
	})
}

// forget ends every backoff.
func (n *nudger) forget() { n.receivers = make(map[cluster.Identity]*receiver) }

// collect records the results of the nudges that have ended, and returns the others.
func (n *nudger) collect(ctx context.Context, nudges []sentNudge) (inFlight []sentNudge) {
	for _, sent := range nudges {
		if !sent.result.Completed() {
			inFlight = append(inFlight, sent)
			continue
		}
		_, err := sent.result.Result()
		if err != nil {
			n.failed(ctx, sent.about, err)
		} else if !sent.to.known {
			n.found++
		}
		sent.to.ended(err)
	}
	return inFlight
}

// ended starts the backoff after a nudge that ended with err.
func (r *receiver) ended(err error) {
	_, r.cannotStart = errors.AsType[*cluster.ActivationError](err)
	_, answered := errors.AsType[*actor.ReplyError](err)
	r.known, r.failing, r.inFlight = true, err != nil && !answered, r.inFlight-1
	r.next = r.sent.Add(backoff.Delay(r.tries, sweepEvery, r.maxBackoff()) - sweepEvery/2) // between two sweeps
}

func (r *receiver) maxBackoff() time.Duration {
	if r.failing {
		return maxFailedBackoff
	}
	return maxIdleBackoff
}
