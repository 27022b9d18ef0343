package pubsub

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
)

// This file empties the send queues for virtual actors. One goroutine, the pump, tries them in rounds. It doesn't run while
// all of their kinds lack a host, and a new view starts it again.

// The pump rests for minRest whenever it has left restAfter queues waiting, which limits the cost of the attempts that fail.
const minRest, restAfter = 2 * time.Millisecond, 64

// wake makes the pump try every queue once more. If the node no longer starts work, wake gives the queues up.
func (o *sendQueues) wake() {
	o.mu.Lock()
	running := o.pumping
	o.pumping, o.due = true, true
	o.mu.Unlock()

	if !running {
		o.ext.pumps.Store(o, nil)
		o.ext.run("publications", o.pump)
	}
}

func (o *sendQueues) pump(ctx context.Context) {
	for failures := 1; ; failures++ {
		blocked, sent := o.round(ctx)
		if sent {
			failures = 1
		}
		if blocked != nil {
			o.awaitRoom(ctx, blocked, backoff.Delay(failures, minRest, retryDelay))
		} else if o.stopPump() {
			return
		}
	}
}

// stopPump reports whether the pump may end, because wake has not been called during its latest round.
func (o *sendQueues) stopPump() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.due {
		return false
	}

	o.pumping = false
	if len(o.grainQueues()) == 0 {
		o.ext.pumps.Delete(o)
	}
	return true
}

// grainQueues returns the queues for virtual actors, in random order. The caller must hold o.mu.
func (o *sendQueues) grainQueues() []*queue {
	all := make([]*queue, 0, len(o.queues))
	for to, q := range o.queues {
		if !to.relay {
			all = append(all, q)
		}
	}
	return all
}

// round sends what can leave now. It returns one of the queues that need another round, if there are any.
func (o *sendQueues) round(ctx context.Context) (blocked *queue, sent bool) {
	o.predecessorQueues() // which updates them
	o.mu.Lock()
	queues := o.grainQueues()
	o.due = false
	o.mu.Unlock()

	left := 0
	for _, q := range queues {
		if why := o.whyGiveUp(ctx, q); why != nil {
			o.giveUp(q, why)
			continue
		}

		if kind := q.to.kind; kind != kindName && !isHosted(o.ext.node, kind) { // a node without topics doesn't watch the view
			o.ext.warnOfUnhosted(kind, o.misses.topic)
		} else {
			n, empty := o.pass(q, 0)
			if sent = sent || n > 0; empty {
				continue
			}
			blocked = q
		}
		if left++; left%restAfter == 0 {
			background.Sleep(ctx, minRest)
		}
	}
	return blocked, sent
}

// awaitRoom is the pause between two rounds. The pump spends it in line with the node's other senders, which could otherwise take
// all the room of a grain.
func (o *sendQueues) awaitRoom(ctx context.Context, q *queue, pause time.Duration) {
	until := time.Now().Add(pause)
	if n, _ := o.pass(q, pause); n == 0 {
		background.Sleep(ctx, time.Until(until))
	}
}

// pass sends the messages of q until one has to wait. Only the first waits for room, for at most timeout.
func (o *sendQueues) pass(q *queue, timeout time.Duration) (n int, empty bool) {
	if o.isFollowing(q.to) {
		return 0, false
	}
	for _, p := range o.advance(q, 0) {
		if q.retry == nil {
			q.retry = p.retrier(o.ext.node, q.to.identity())
		}
		err := q.retry.try(p, timeout)
		if mayPass(err) || errors.Is(err, cluster.ErrClosed) { // whyGiveUp will report the latter
			break
		}
		if err != nil {
			o.drop(q.to, 1, err)
		}
		n, q.retry, timeout = n+1, nil, 0
	}
	return n, len(o.advance(q, n)) == 0
}

// whyGiveUp returns nil for as long as the messages of q have to be kept. This is the only rule for that.
func (o *sendQueues) whyGiveUp(ctx context.Context, q *queue) error {
	switch {
	case o.isRevoked():
		return errRemoved
	case ctx.Err() == nil && !o.ext.isStranded(q.to.kind) && !q.dismissed.Load():
		return nil
	case o.ext.isRetired(q.to.kind):
		return errUnhosted
	}
	return errLeft
}

// giveUp drops all messages of q.
func (o *sendQueues) giveUp(q *queue, why error) {
	q.retry = nil
	for waiting := o.advance(q, 0); len(waiting) > 0; waiting = o.advance(q, len(waiting)) {
		for _, p := range waiting {
			if !p.isMarker() {
				o.drop(q.to, 1, why)
			}
		}
	}
}
