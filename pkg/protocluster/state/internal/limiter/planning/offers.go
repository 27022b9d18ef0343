package planning

import "time"

// This file makes the offers that Planner.Next has decided on. answers.go follows them until they are answered.

// maxCallsPerOffer limits the calls in one Offer action.
const maxCallsPerOffer = 32

// An offer is the planner's record of a call whose receiver has been sent an Offer or a Probe. For an Offer, the planner keeps a permit
// free until the call starts, or until the offer expires because the receiver is too slow.
type offer struct {
	*entry // the call

	expiresAt time.Time
	started   bool // the call has got its permit
	shortened bool // expiresAt is earlier than usual, because the group's previous receivers have let their offers expire
	reserved  bool // expiresAt is much later than usual, because this receiver has repeatedly been too late for its permit
	refused   bool // the receiver has found no permit; the offer still counts against the capacity until expiresAt
}

// offerNext returns the Offer for the first call of g, or a Probe if that call's receiver has failed before. A probe needs no permit.
//
// If the following offers would go to the same receiver, and it can run several calls at a time, the Offer includes them. It takes at
// most half of the free permits, or one, so that the rest stay for other receivers.
func (p *Planner) offerNext(now time.Time, g *group, freePermits int) Action {
	first := p.beginOffer(now, g)
	if first.needsProbe {
		p.receivers.addOffers(first.Receiver, 1)
		return Probe{first.Call}
	}

	// A receiver can run several calls at a time only if the method awaits. One that has answered late is probably still busy.
	takesSeveral := p.receivers.methodAwaits && first.lateAnswers == 0
	calls := []Call{first.Call}
	for takesSeveral && len(calls) < min(freePermits/2, maxCallsPerOffer) {
		g := p.nextGroupIfFor(now, first.Receiver)
		if g == nil {
			break
		}
		calls = append(calls, p.beginOffer(now, g).Call)
	}
	p.receivers.addOffers(first.Receiver, len(calls))

	// A receiver may be silent only because it is still being activated, and the planner must not activate the whole queue. It
	// therefore shortens only maxShortened offers. The report that this receiver is active allows it to shorten one more.
	return Offer{Calls: calls, ReportActivation: first.shortened}
}

// nextGroupIfFor returns the next group if the rate allows another offer now, and that would go to receiver. Otherwise it returns nil.
func (p *Planner) nextGroupIfFor(now time.Time, receiver string) *group {
	rateAllowsAt, _ := p.capacity.nextOpening()
	g := p.nextGroup()
	if now.Before(rateAllowsAt) || g == nil || g.waiting.empty() {
		return nil
	}
	if next := g.waiting.first(); next.Receiver != receiver || next.needsProbe {
		return nil
	}
	return g
}

// beginOffer takes the first call of g, and records its offer. Unless that is only a probe, it keeps a permit free for the call, and ends
// the group's turn.
func (p *Planner) beginOffer(now time.Time, g *group) *offer {
	o := &offer{entry: p.queue.take(g)}
	o.offeredAt = now
	p.offers[o.ID] = o
	if !o.needsProbe {
		p.capacity.addPending(o, now)
		p.queue.moveToBack(g)
	}
	return o
}
