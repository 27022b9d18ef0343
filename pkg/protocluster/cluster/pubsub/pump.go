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
func (sq *sendQueues) wake() {
	sq.mu.Lock()
	running := sq.pumping
	sq.pumping = true
	sq.due = true
	sq.mu.Unlock()

	if !running {
		sq.ext.pumps.Store(sq, nil)
		sq.ext.run("publications", sq.pump)
	}
}

func (sq *sendQueues) pump(ctx context.Context) {
	for failures := 1; ; failures++ {
		blocked, sent := sq.round(ctx)
		if sent {
			failures = 1
		}
		if blocked != nil {
			sq.awaitRoom(ctx, blocked, backoff.Delay(failures, minRest, retryDelay))
		} else if sq.stopPump() {
			return
		}
	}
}

// stopPump reports whether the pump may end, because wake has not been called during its latest round.
func (sq *sendQueues) stopPump() bool {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	if sq.due {
		return false
	}

	sq.pumping = false
	if len(sq.grainQueues()) == 0 {
		sq.ext.pumps.Delete(sq)
	}
	return true
}

// grainQueues returns the queues for virtual actors, in random order. The caller must hold sq.mu.
func (sq *sendQueues) grainQueues() []*queue {
	all := make([]*queue, 0, len(sq.queues))
	for to, q := range sq.queues {
		if !to.relay {
			all = append(all, q)
		}
	}
	return all
}

// round sends what can leave now. It returns one of the queues that need another round, if there are any.
func (sq *sendQueues) round(ctx context.Context) (blocked *queue, sent bool) {
	sq.predecessorQueues() // which updates them
	sq.mu.Lock()
	queues := sq.grainQueues()
	sq.due = false
	sq.mu.Unlock()

	left := 0
	for _, q := range queues {
		if why := sq.whyGiveUp(ctx, q); why != nil {
			sq.giveUp(q, why)
			continue
		}

		if kind := q.to.kind; kind != kindName && !isHosted(sq.ext.node, kind) { // a node without topics doesn't watch the view
			sq.ext.warnOfUnhosted(kind, sq.misses.topic)
		} else {
			n, empty := sq.pass(q, 0)
			sent = sent || n > 0
			if empty {
				continue
			}
			blocked = q
		}
		left++
		if left%restAfter == 0 {
			background.Sleep(ctx, minRest)
		}
	}
	return blocked, sent
}

// awaitRoom is the pause between two rounds. The pump spends it in line with the node's other senders, which could otherwise take
// all the room of a grain.
func (sq *sendQueues) awaitRoom(ctx context.Context, q *queue, pause time.Duration) {
	until := time.Now().Add(pause)
	if n, _ := sq.pass(q, pause); n == 0 {
		background.Sleep(ctx, time.Until(until))
	}
}

// pass sends the messages of q until one has to wait. Only the first waits for room, for at most timeout.
func (sq *sendQueues) pass(q *queue, timeout time.Duration) (n int, empty bool) {
	if sq.isFollowing(q.to) {
		return 0, false
	}
	for _, p := range sq.advance(q, 0) {
		if q.retry == nil {
			q.retry = p.retrier(sq.ext.node, q.to.identity())
		}
		err := q.retry.try(p, timeout)
		if mayPass(err) || errors.Is(err, cluster.ErrClosed) { // whyGiveUp will report the latter
			break
		}
		if err != nil {
			sq.drop(q.to, 1, err)
		}
		n++
		q.retry = nil
		timeout = 0
	}
	return n, len(sq.advance(q, n)) == 0
}

// whyGiveUp returns nil for as long as the messages of q have to be kept. This is the only rule for that.
func (sq *sendQueues) whyGiveUp(ctx context.Context, q *queue) error {
	switch {
	case sq.isRevoked():
		return errRemoved
	case ctx.Err() == nil && !sq.ext.isStranded(q.to.kind) && !q.dismissed.Load():
		return nil
	case sq.ext.isRetired(q.to.kind):
		return errUnhosted
	}
	return errLeft
}

// giveUp drops all messages of q.
func (sq *sendQueues) giveUp(q *queue, why error) {
	q.retry = nil
	for waiting := sq.advance(q, 0); len(waiting) > 0; waiting = sq.advance(q, len(waiting)) {
		for _, p := range waiting {
			if !p.isMarker() {
				sq.drop(q.to, 1, why)
			}
		}
	}
}
