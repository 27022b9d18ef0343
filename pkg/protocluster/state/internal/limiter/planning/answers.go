package planning

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
)

// This file follows each offer until it is answered.

const (
	// An answer that comes too late for its permit counts twice if it has taken veryLateAnswer.
	veryLateAnswer = 30 * time.Second
	// The backoff after a failure doubles from minBackoff to maxBackoff, and counts from the offer.
	minBackoff = time.Second
	maxBackoff = 30 * time.Second
	// maxFailures is the number of consecutive failures after which a call is released.
	maxFailures = 8
	// longRun is how long an attempt must have run for its interruption to end a series of failures.
	longRun = 10 * time.Second
)

// OnStarted reports that the call with the given ID has got a permit.
func (p *Planner) OnStarted(now time.Time, id string) {
	o := p.offers[id]
	if o == nil || o.started {
		return
	}
	o.started = true
	p.capacity.noteStart(o, now)
	p.receivers.noteStart(o)
	p.queue.restoreReceiver(o.group.name, o.Receiver)
}

// OnAnswer reports the result of the [Offer] for a call.
func (p *Planner) OnAnswer(now time.Time, id string, a Answer) {
	o := p.endOffer(id)
	e := o.entry
	took := now.Sub(o.offeredAt)
	isLate := !now.Before(o.expiresAt)
	p.capacity.noteAnswer(o, a, now)

	switch {
	case !a.StillQueued: // the usual case
		p.queue.remove(e)
	case a.NoRoom:
		if isLate {
			e.lateAnswers++
		}
		if isLate && took >= veryLateAnswer {
			e.lateAnswers++
		}
		p.queue.putBack(e)
	case a.NotAttempted || !o.started: // the receiver could not take the call
		e.needsProbe = true
		p.recordFailure(e)
	default: // the attempt was interrupted
		e.lateAnswers = 0
		e.wasInterrupted = true
		if took >= longRun {
			e.failures = 0
		}
		p.recordFailure(e)
	}
}

// OnProbeResult reports the result of the [Probe] for a call.
func (p *Planner) OnProbeResult(now time.Time, id string, answered bool) {
	e := p.endOffer(id).entry
	e.needsProbe = !answered
	if !answered {
		p.recordFailure(e)
		return
	}
	p.receivers.backOff(e, now.Add(backoffTick)) // so that receivers which recover together keep their order
	p.queue.putBack(e)
}

// endOffer ends the offer for a call, and returns it.
func (p *Planner) endOffer(id string) *offer {
	o := p.offers[id]
	delete(p.offers, id)
	p.receivers.noteAnswer(o)
	p.queue.restoreReceiver(o.group.name, o.Receiver)
	return o
}

// recordFailure backs off from the receiver of a call that is still queued after its offer, and puts the call back or releases it.
func (p *Planner) recordFailure(e *entry) {
	e.failures++
	p.receivers.backOff(e, e.offeredAt.Add(backoff.Delay(e.failures, minBackoff, maxBackoff)))
	if e.failures >= maxFailures {
		p.toRelease = append(p.toRelease, e)
	} else {
		p.queue.putBack(e)
	}
}
