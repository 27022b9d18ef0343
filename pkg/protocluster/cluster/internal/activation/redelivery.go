package activation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// maxSlowStart is how long buffered requests wait for an activation that is slow to start. After that, it is worth a warning too.
const maxSlowStart = time.Minute

// deliver is the stepFunc of the buffered messages. It passes them to the member that owns id. If that is this one or unknown, it
// activates id after any pause, and forwards the messages unless the activation has taken them.
func (mb *MessageBuffer) deliver(task, step context.Context, id Identity, d delay) {
	if task.Err() != nil {
		if owner, ok := mb.ownerElsewhere(id); ok { // the forwarder stops later
			mb.forwardToOwner(task, context.WithoutCancel(step), id, PID(id, owner))
		}
		mb.drop(id, roster.ErrClosed)
		return
	}
	mb.warnOfDelay(id, d)

	pause := time.Until(d.until)
	if owner, ok := mb.ownerElsewhere(id); ok && (pause <= 0 || !d.circles()) {
		mb.forwardToOwner(task, step, id, PID(id, owner))
		pause = 0
	}
	if waiting, _ := mb.status(id); !waiting || pause > 0 && !background.Sleep(step, pause) {
		return
	}

	err := mb.tryDeliver(task, step, id)
	if errors.Is(err, errStale) { // no setback yet: a lookup that overlaps a stop can leave the old PID in the cache
		err = mb.tryDeliver(task, step, id)
	}
	if err != nil && step.Err() == nil {
		mb.setBack(id, err, d.waited())
	}
}

// ownerElsewhere returns the address of the member that owns id, if that is known and is not this one.
func (mb *MessageBuffer) ownerElsewhere(id Identity) (address string, ok bool) {
	owner, ok := mb.Route(id)
	isElsewhere := ok && owner.Address != mb.System.Address()
	return owner.Address, isElsewhere && mb.Roster.IsMember(owner.Address) // the view changes after the route
}

// forwardToOwner forwards the messages for id that need no lookup. They overtake the requests that do, because the owner answers a
// lookup only after the handoff.
func (mb *MessageBuffer) forwardToOwner(task, step context.Context, id Identity, pid *actor.PID) {
	var kept messageQueue
	pass := func(e actor.Envelope) {
		if mb.needsNoLookup(e) {
			mb.forward(task, id, pid, e)
		} else {
			kept.Push(e, 0)
		}
	}

	for _, e := range mb.takeRequests(id) { // first, because forwarding a backlog can take long
		pass(e)
	}
	mb.forwardEach(task, step, id, pass)
	mb.keep(id, kept, nil)
}

// needsNoLookup reports whether e may go to an owner that has not confirmed an activation. Only a request that would be forwarded waits for
// that, so that its caller learns that it was not delivered if the owner has failed.
func (mb *MessageBuffer) needsNoLookup(e actor.Envelope) bool {
	return !isFuture(e.Sender) || mb.staysHere(e)
}

// Reroute ends the pauses and lookups of the buffered messages that now belong on another member, or of all if this one is leaving.
// Call it when either may have changed.
func (mb *MessageBuffer) Reroute() {
	for _, id := range mb.identities() {
		if _, moved := mb.ownerElsewhere(id); moved || mb.leaving() {
			mb.with(id, func(w *queue) {
				w.delay.skip()
				w.interrupt()
			})
		}
	}
}

var errStale = errors.New("cluster: the identity lookup returns an activation that has stopped")

// tryDeliver looks up id, and forwards its messages if the activation is on another member.
func (mb *MessageBuffer) tryDeliver(task, step context.Context, id Identity) error {
	here, stale := PID(id, mb.System.Address()), false
	_, before := mb.status(id)
	err := mb.Locate(step, id, func(pid *actor.PID) {
		if !pid.Equal(here) {
			mb.forwardEach(task, step, id, func(e actor.Envelope) { mb.forward(task, id, pid, e) })
		} else if waiting, takes := mb.status(id); waiting { // that activation has stopped, so they are for the next one
			mb.Forget(id, here)
			stale = takes == before
		}
	})
	if stale {
		return errStale
	}
	return err
}

// setBack records that a lookup of id has failed with err, after its messages had already waited for the given time. It rejects the
// requests unless the start is only slow, and the other messages only if they are hopeless.
func (mb *MessageBuffer) setBack(id Identity, err error, waited time.Duration) {
	if mb.hopeless(id, err, waited) {
		mb.drop(id, err)
		return
	}

	limit := mb.pauseLimit(err)
	timedOut := errors.Is(err, context.DeadlineExceeded) && !mb.Errors.IsFailed(err)
	if timedOut {
		limit = retryPause
	}
	mb.with(id, func(w *queue) { w.delay.note(err, limit) })

	_, moved := mb.ownerElsewhere(id) // the requests would hold up the messages behind them
	if slow := timedOut || errors.Is(err, errStale); !slow || moved || waited > maxSlowStart {
		mb.refuse(id, mb.takeRequests(id), err)
	}
}

// hopeless reports whether the messages for id can never be delivered from here, now that a lookup has failed with err.
func (mb *MessageBuffer) hopeless(id Identity, err error, waited time.Duration) bool {
	if errors.Is(err, actor.ErrPermanent) || mb.Check(id) != nil {
		return true
	}
	if mb.table.starting(id) || !mb.leaving() && slices.Contains(mb.Roster.Self().Kinds, id.Kind) {
		return false
	}
	_, routed := mb.ownerElsewhere(id)
	return !mb.Roster.HostedElsewhere(id.Kind) || mb.leaving() && !routed && waited > grains.LeaveTimeout
}

// pauseLimit returns the longest pause after err.
func (mb *MessageBuffer) pauseLimit(err error) time.Duration {
	if mb.IsOwnFault(err) && !mb.leaving() {
		return maxStartPause
	}
	return maxPause
}

func (mb *MessageBuffer) leaving() bool { return mb.Roster.Self().Status == roster.Leaving }

// warnOfDelay logs that the messages for id are waiting, unless that may still be a passing fault or a slow start.
func (mb *MessageBuffer) warnOfDelay(id Identity, d delay) {
	failing := d.waited() >= maxPause && mb.Errors.IsFailed(d.cause)
	if (failing || d.circles() || d.waited() >= maxSlowStart) && mb.warnedWaiting.Allow(warnInterval) {
		mb.System.Logger().Warn("cluster: one-way messages are waiting, because no activation can take them yet",
			"identity", id.Text(), "for", d.waited().Round(time.Second).String(), "cause", d.cause)
	}
}

// drop reports the messages that are buffered for id as not delivered, and returns their number.
func (mb *MessageBuffer) drop(id Identity, cause error) int {
	b := mb.takeAndReset(id)
	all := b.Take()
	mb.refuse(id, all, cause)
	return len(all)
}

// forwardEach calls pass with each message for id, which belongs on another member. Each counts in the kind's room until its turn,
// because sending can block.
func (mb *MessageBuffer) forwardEach(task, step context.Context, id Identity, pass func(actor.Envelope)) {
	var oneWay bool
	mb.with(id, func(w *queue) { oneWay = hasOneWay(&w.messages) })
	if oneWay {
		if a := mb.table.bypass(id); a != nil && task.Err() == nil {
			_ = a.ended.Wait(step) // the next step finds all messages buffered, or waits again
			return
		}
	}

	for step.Err() == nil {
		e, ok := mb.takeFirst(id)
		if !ok {
			return
		}
		pass(e)
	}
}

// forward sends e to pid, which is on another member.
func (mb *MessageBuffer) forward(ctx context.Context, id Identity, pid *actor.PID, e actor.Envelope) {
	switch made := hopsOf(e) + 1; {
	case isFuture(e.Sender) && made > maxHops:
		mb.refuse(id, []actor.Envelope{e}, errTooManyHops)
	case isFuture(e.Sender) && mb.staysHere(e), grains.IsPrivate(e.Message): // the library's own messages never leave their process
		mb.refuse(id, []actor.Envelope{e}, fmt.Errorf("cluster: %s moved to %s", id.Text(), pid.Address))
	default:
		mb.send(ctx, id, pid, withHops(e, made))
	}
}

// staysHere reports whether the request e must be rejected rather than forwarded. If it is from another node, its caller retries on
// the new host, and can then track the outcome. If it has an idempotency key, that host might ignore it.
func (mb *MessageBuffer) staysHere(e actor.Envelope) bool {
	return e.Sender.Address != mb.System.Address() || HasKey(e)
}
