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

// streamTo returns the stream for a relay. The caller must hold sq.mu.
func (sq *sendQueues) streamTo(relay subscriber) *stream {
	s := sq.streams[relay]
	if s == nil {
		maps.DeleteFunc(sq.streams, func(to subscriber, s *stream) bool { return sq.queues[to] == nil && time.Since(s.used) > relayTTL })
		s = &stream{id: rand.Uint64()}
		sq.streams[relay] = s
	}
	s.used = time.Now()
	return s
}

// sendAhead sends p, which is about to join q, unless it has to wait for its turn. The caller must hold sq.mu.
func (sq *sendQueues) sendAhead(q *queue, p *publication) {
	hasRoom := len(q.messages) < maxQueued && q.bytes < maxAheadBytes
	if !hasRoom || len(q.ahead) < len(q.messages) || sq.follows(q.to) || sq.isRevoked() {
		return
	}
	s := sq.streamTo(q.to)
	batch := &clusterpb.RelayBatch{Stream: s.id, Number: s.first + uint64(len(q.ahead)), Member: sq.member,
		Publications: []*clusterpb.Publication{p.encoded}}
	q.ahead = append(q.ahead, sq.ext.node.System().RequestFuture(q.to.pid(), batch, relayTTL))
}

// nextReply returns the reply that confirms the first n of the waiting publications. It sends them, unless they have been sent ahead.
func (sq *sendQueues) nextReply(q *queue, waiting []*publication) (reply *actor.Future, n int) {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	if len(q.ahead) > 0 {
		return q.ahead[0], 1
	}

	s := sq.streamTo(q.to)
	batch := &clusterpb.RelayBatch{Stream: s.id, Number: s.first, Member: sq.member}
	size := 0
	for i, p := range waiting {
		size += p.size()
		if i > 0 && size > maxBatch {
			break
		}
		batch.Publications = append(batch.Publications, p.encoded)
	}
	return sq.ext.node.System().RequestFuture(q.to.pid(), batch, relayTTL), len(batch.Publications)
}

// rewind makes the publications of q leave again. If the relay has found a gap before the first, because earlier ones were given
// up, they start a new stream.
func (sq *sendQueues) rewind(q *queue, gap bool) {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	q.ahead = nil
	if gap {
		delete(sq.streams, q.to)
	}
}

// drain sends the messages of a relay's queue in order, until it is empty.
func (sq *sendQueues) drain(ctx context.Context, q *queue) {
	for waiting := sq.advance(q, 0); len(waiting) > 0; {
		for len(sq.predecessorQueues()) > 0 && sq.isFollowing(q.to) && ctx.Err() == nil {
			background.Sleep(ctx, retryDelay)
		}

		n, err := sq.deliverBatch(ctx, q, waiting)
		if err != nil {
			sq.drop(q.to, n, err)
		}
		waiting = sq.advance(q, n)
	}
}

// deliverBatch repeats the first of the waiting publications of q until the relay confirms them.
// It returns how many have been confirmed or given up, which may be the whole queue.
func (sq *sendQueues) deliverBatch(ctx context.Context, q *queue, waiting []*publication) (int, error) {
	for began := time.Now(); ; {
		if sq.isRevoked() {
			return sq.queued(q.to), errRemoved
		}
		reply, n := sq.nextReply(q, waiting)
		taken, err := reply.Wait(ctx)
		if taken == true {
			return n, nil
		}
		sq.rewind(q, err == nil)

		patience := relayTTL
		if sq.ext.leaving.Load() {
			patience = leavingRelayTTL
		}
		switch {
		case err == nil:
		case q.dismissed.Load(), errors.Is(err, actor.ErrNoActor): // nobody is subscribed there any more
			return sq.queued(q.to), nil
		case isFinal(err):
			return n, err
		case time.Since(began) >= patience, !background.Sleep(ctx, retryDelay):
			return sq.queued(q.to), err
		}
	}
}
