package activation

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const (
	// maxWaitingRequests is the number of buffered messages at which a request is rejected. Its caller retries.
	maxWaitingRequests = 1024

	retryPause   = time.Millisecond // the shortest pause before another attempt
	warnInterval = 10 * time.Second
)

// MessageBuffer buffers messages for actors that are not active, and forwards them to the identity's next
// activation. It keeps a one-way message however often that activation fails to start. The kind's
// [grains.MemoryQuota] limits them, by refusing new ones.
//
// On this node, that preserves their order. An activation takes the buffered messages as it starts, and
// handles them ahead of its mailbox. Nothing is buffered after that while it accepts messages, so it misses none. Until then, forwarded
// messages are buffered too, because they are older than those in its mailbox if they have left this member and come back.
type MessageBuffer struct {
	*Config
	*queues

	table   *Table
	foreign *grains.Shedding                         // the policy that the kinds share that this member doesn't host
	failed  map[string]*grains.MemoryQuota           // by hosted kind; counts the queues of the identities whose own start has failed
	shed    func(id Identity, e actor.Envelope) bool // see Table.Shed
	dropped atomic.Int64                             // one-way messages that have become dead letters here

	warnedFull, warnedWaiting, warnedDropped logs.Throttle
}

func newMessageBuffer(t *Table) *MessageBuffer {
	p := &MessageBuffer{Config: &t.Config, table: t, shed: t.Shed}
	p.foreign = &grains.Shedding{Quota: &grains.MemoryQuota{MaxBytes: grains.DefaultMaxBytes}, Size: t.Size, Shed: func() {}}
	p.failed = make(map[string]*grains.MemoryQuota)
	for name := range t.Kinds {
		p.failed[name] = new(grains.MemoryQuota)
	}
	p.queues = newQueues(t.Forwarding, p.deliver, func(kind string) *grains.MemoryQuota {
		policy, _ := p.limits(kind)
		return policy.Quota
	})
	return p
}

// limits returns the overload policy of a kind, and its mailbox limit or zero.
func (mb *MessageBuffer) limits(kind string) (policy *grains.Shedding, mailboxLimit int) {
	if k := mb.table.Kinds[kind]; k != nil {
		return actor.Internal(hooks.Key{}).Limits(k.Props)
	}
	return mb.foreign, 0
}

// offer sends e to the activation of id, in case one has been spawned since e found none.
func (mb *MessageBuffer) offer(id Identity, e actor.Envelope, promised bool) (found bool, err error) {
	grain := id.Grain()
	if mb.precedesMailbox(grain, e) {
		return false, nil
	}
	err = mb.System.Internal(hooks.Key{}).Offer(grain, e, promised)
	return !isMissing(err), err
}

// precedesMailbox reports whether e has been forwarded to an activation that has yet to take its buffered messages.
func (mb *MessageBuffer) precedesMailbox(grain string, e actor.Envelope) bool {
	if !actor.Internal(hooks.Key{}).Forwarded(e) {
		return false
	}
	id, ok := ParseGrain(grain)
	return ok && mb.table.willTakeBuffered(id)
}

func isMissing(err error) bool {
	return errors.Is(err, actor.ErrNoActor) || errors.Is(err, actor.ErrStopped)
}

// Accept queues the one-way message e for the virtual actor with the ID grain, whether or not it is active. It does not block.
// The error matches [actor.ErrMailboxFull] if the identity has no room, and otherwise [actor.ErrNotDelivered].
func (mb *MessageBuffer) Accept(grain string, e actor.Envelope) error {
	return mb.accept(grain, e, false)
}

// AcceptPromised is like Accept for a message whose room has been checked, and to which no limit applies anymore.
func (mb *MessageBuffer) AcceptPromised(grain string, e actor.Envelope) error {
	return mb.accept(grain, e, true)
}

func (mb *MessageBuffer) accept(grain string, e actor.Envelope, promised bool) error {
	if !mb.precedesMailbox(grain, e) {
		if err := mb.System.Internal(hooks.Key{}).Offer(grain, e, promised); err == nil || !isMissing(err) {
			return err
		}
	}

	id, ok := ParseGrain(grain)
	if !ok {
		return fmt.Errorf("cluster: %.100q is not the ID of a virtual actor: %w (%w)", grain, actor.ErrNotDelivered, actor.ErrPermanent)
	}
	if err := mb.Check(id); err != nil {
		return fmt.Errorf("%w: %w (%w)", actor.ErrNotDelivered, err, actor.ErrPermanent)
	}
	if err := mb.buffer(id, e, promised); err != nil {
		return notDelivered(err)
	}
	return nil
}

// Add buffers a message addressed to a virtual actor that is not active on this node.
func (mb *MessageBuffer) Add(grain string, e actor.Envelope) (taken bool) {
	id, ok := ParseGrain(grain)
	if !ok {
		return false
	}

	err := mb.buffer(id, e, false)
	if errors.Is(err, actor.ErrMailboxFull) && !isFuture(e.Sender) && mb.warnedFull.Allow(warnInterval) {
		mb.System.Logger().Warn("cluster: rejected one-way messages, because too many are waiting for the next activation;"+
			" send fewer, or raise cluster.WithMaxQueuedBytes", "identity", id.Text())
	}
	return err == nil
}

// requeue buffers the messages that a stopped activation left unhandled, ahead of any that
// arrived later. They begin with the given number of stashed messages.
func (mb *MessageBuffer) requeue(id Identity, b messageQueue, stashed int, progress bool) {
	if circles := nextHop(&b, stashed, progress); !circles {
		mb.keep(id, b, nil)
		return
	}

	hops := hopsOf(*b.At(0))
	mb.pause(id, b, errTooManyHops, func(w *queue) { w.delay.noteCircle(hops) })
}

// pause is like keep, but rejects the requests in b and in the queue, which would otherwise wait out the delay.
func (mb *MessageBuffer) pause(id Identity, b messageQueue, cause error, change func(*queue)) {
	mb.refuse(id, b.TakeRequests(), cause)
	mb.keep(id, b, change)
	mb.refuse(id, mb.takeRequests(id), cause) // a later one ends the pause
}

// keep buffers b, whose messages have been accepted, ahead of any that arrived later; see [queues.putBack].
func (mb *MessageBuffer) keep(id Identity, b messageQueue, change func(*queue)) {
	if !mb.putBack(id, b, change) {
		mb.refuse(id, b.Take(), roster.ErrClosed)
	}
}

// send forwards e to pid, which is on another member. It waits while there is no room, because a backlog can be large.
func (mb *MessageBuffer) send(ctx context.Context, id Identity, pid *actor.PID, e actor.Envelope) {
	if !isFuture(e.Sender) {
		if err := mb.Forwarder.Forward(ctx, id, pid, e); err != nil {
			mb.refuse(id, []actor.Envelope{e}, err)
		}
		return
	}

	mb.Forwarder.AwaitForwarded(ctx, id) // a request must not overtake them
	system := mb.System.Internal(hooks.Key{})
	err := system.TrySendEnvelope(pid, e)
	for errors.Is(err, actor.ErrMailboxFull) && background.Sleep(ctx, retryPause) {
		err = system.TrySendEnvelope(pid, e)
	}
	if err != nil {
		system.Refuse(pid, e, err)
	}
}

// HasKey reports whether e has an idempotency key.
func HasKey(e actor.Envelope) bool { return e.Meta != nil && e.Meta.Header[grains.Key] != "" }

// refuse reports messages for id as not delivered, to their callers or as dead letters.
func (mb *MessageBuffer) refuse(id Identity, es []actor.Envelope, cause error) {
	if len(es) == 0 {
		return
	}

	cause, dropped := notDelivered(cause), 0
	for _, e := range es {
		mb.System.Internal(hooks.Key{}).Refuse(PID(id, mb.System.Address()), e, cause)
		if !isFuture(e.Sender) && !grains.IsPrivate(e.Message) {
			dropped++
		}
	}
	mb.dropped.Add(int64(dropped))
	if dropped > 0 && mb.warnedDropped.Allow(warnInterval) {
		mb.System.Logger().Warn("cluster: dropped one-way messages, because no activation could take them",
			"identity", id.Text(), "count", dropped, "cause", cause)
	}
}

// notDelivered returns err, wrapped if necessary so that it matches [actor.ErrNotDelivered].
func notDelivered(err error) error {
	if errors.Is(err, actor.ErrNotDelivered) {
		return err
	}
	return fmt.Errorf("%w: %w", actor.ErrNotDelivered, err)
}

// forgetPID removes from this node's cache the PID that has brought e here.
func (mb *MessageBuffer) forgetPID(id Identity, e actor.Envelope) {
	mb.Forget(id, PID(id, mb.System.Address()))
	if hopsOf(e) > 0 { // the cache may name the member that has forwarded e, which would only send it back
		mb.Uncache(id)
	}
}
