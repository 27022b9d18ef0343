package planning

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// This file passes news of the queue, the semaphore and the members to the parts of a Planner.

// OnRead reports the result of a Read. It has fewer than half of r.Limit calls only if the queue has no more.
func (p *Planner) OnRead(now time.Time, r Read, calls []Call) {
	p.capacity.readTook = now.Sub(p.readBegan)
	// A call that is still queued although its answer did not say so must not be attempted again. Its receiver may be of a Manual kind
	// that has handled it and not saved yet, which only an inbox knows.
	stillQueued := p.queue.applyRead(now, r, calls)
	p.toRelease = append(p.toRelease, stillQueued...)
}

// OnQueued reports that calls have joined the queue, the first of them with the given time.
func (p *Planner) OnQueued(at time.Time) {
	p.queue.noteQueued(at)
	p.capacity.noteQueued(at)
}

// OnSemaphore reports a stored semaphore, with its LastStart and LastLoss by the planner's own clock.
func (p *Planner) OnSemaphore(stored semaphore.State) { p.capacity.setSemaphore(stored) }

// OnSemaphoreWrite reports how long the last write of the semaphore has taken.
func (p *Planner) OnSemaphoreWrite(took time.Duration) { p.capacity.writeTook = took }

// OnUpdate reports an update, which may not be stored yet.
func (p *Planner) OnUpdate(u semaphore.Update) { p.capacity.setHolding(u.Member, u.Holding) }

// OnMembersChanged reports when the members have last changed.
func (p *Planner) OnMembersChanged(at time.Time) { p.capacity.membersChangedAt = at }

// OnReceiverActive reports that the receiver of an offer with ReportActivation is active, so its activation is not why it is silent.
func (p *Planner) OnReceiverActive() { p.capacity.allowShortening() }

// OnMethodAsync reports that an attempt has freed its receiver for other calls before ending.
func (p *Planner) OnMethodAsync() {
	if p.receivers.methodAwaits {
		return
	}
	p.receivers.methodAwaits = true
	for _, o := range p.offers {
		p.queue.restoreReceiver(o.group.name, o.Receiver)
	}
}
