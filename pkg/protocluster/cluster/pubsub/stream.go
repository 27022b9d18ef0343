package pubsub

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

const (
	// maxBatch is the size of a full batch for a relay. A larger publication is sent alone.
	maxBatch = wire.BatchBytes - wire.NestingOverhead
	// maxAheadBytes limits the unconfirmed publications that are on their way to a relay, as does maxQueued.
	maxAheadBytes = 8 << 20
	// leavingRelayTTL replaces relayTTL once the sending node is leaving.
	leavingRelayTTL = 10 * time.Second
)

// A stream numbers the publications of a sendQueues for one relay, from zero. The relay takes them only in that order, so they can
// leave without waiting for the earlier ones to be confirmed. They don't use cluster.Send, because a relay may be on a client.
type stream struct {
	id    uint64
	first uint64 // the number of the first publication in the relay's queue
	used  time.Time
}

// streamTo returns the stream for a relay. The caller must hold o.mu.
func (o *sendQueues) streamTo(relay subscriber) *stream {
	s := o.streams[relay]
	if s == nil {
		maps.DeleteFunc(o.streams, func(to subscriber, s *stream) bool { return o.queues[to] == nil && time.Since(s.used) > relayTTL })
		s = &stream{id: rand.Uint64()}
		o.streams[relay] = s
	}
	s.used = time.Now()
	return s
}

// sendAhead sends p, which is about to join q, unless it has to wait for its turn. The caller must hold o.mu.
func (o *sendQueues) sendAhead(q *queue, p *publication) {
	hasRoom := len(q.messages) < maxQueued && q.bytes < maxAheadBytes
	if !hasRoom || len(q.ahead) < len(q.messages) || o.follows(q.to) || o.isRevoked() {
		return
	}
	s := o.streamTo(q.to)
	batch := &clusterpb.RelayBatch{Stream: s.id, Number: s.first + uint64(len(q.ahead)), Member: o.member,
		Publications: []*clusterpb.Publication{p.encoded}}
	q.ahead = append(q.ahead, o.ext.node.System().RequestFuture(q.to.pid(), batch, relayTTL))
}

// nextReply returns the reply that confirms the first n of the waiting publications. It sends them, unless they have been sent ahead.
func (o *sendQueues) nextReply(q *queue, waiting []*publication) (reply *actor.Future, n int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(q.ahead) > 0 {
		return q.ahead[0], 1
	}

	s := o.streamTo(q.to)
	batch, size := &clusterpb.RelayBatch{Stream: s.id, Number: s.first, Member: o.member}, 0
	for i, p := range waiting {
		if size += p.size(); i > 0 && size > maxBatch {
			break
		}
		batch.Publications = append(batch.Publications, p.encoded)
	}
	return o.ext.node.System().RequestFuture(q.to.pid(), batch, relayTTL), len(batch.Publications)
}

// rewind makes the publications of q leave again. If the relay has found a gap before the first, because earlier ones were given
// up, they start a new stream.
func (o *sendQueues) rewind(q *queue, gap bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	q.ahead = nil
	if gap {
		delete(o.streams, q.to)
	}
}

// drain sends the messages of a relay's queue in order, until it is empty.
func (o *sendQueues) drain(ctx context.Context, q *queue) {
	for waiting := o.advance(q, 0); len(waiting) > 0; {
		for len(o.predecessorQueues()) > 0 && o.isFollowing(q.to) && ctx.Err() == nil {
			background.Sleep(ctx, retryDelay)
		}

		n, err := o.deliverBatch(ctx, q, waiting)
		if err != nil {
			o.drop(q.to, n, err)
		}
		waiting = o.advance(q, n)
	}
}

// deliverBatch repeats the first of the waiting publications of q until the relay confirms them.
// It returns how many have been confirmed or given up, which may be the whole queue.
func (o *sendQueues) deliverBatch(ctx context.Context, q *queue, waiting []*publication) (int, error) {
	for began := time.Now(); ; {
		if o.isRevoked() {
			return o.queued(q.to), errRemoved
		}
		reply, n := o.nextReply(q, waiting)
		taken, err := reply.Wait(ctx)
		if taken == true {
			return n, nil
		}
		o.rewind(q, err == nil)

		patience := relayTTL
		if o.ext.leaving.Load() {
			patience = leavingRelayTTL
		}
		switch {
		case err == nil:
		case q.dismissed.Load(), errors.Is(err, actor.ErrNoActor): // nobody is subscribed there any more
			return o.queued(q.to), nil
		case isFinal(err):
			return n, err
		case time.Since(began) >= patience, !background.Sleep(ctx, retryDelay):
			return o.queued(q.to), err
		}
	}
}
