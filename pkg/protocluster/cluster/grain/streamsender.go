package grain

import (
	"context"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/grainpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const (
	// streamBuffer is the number of messages buffered beyond those that the
	// reader has requested.
	streamBuffer = 64
	// maxBatch is the number of messages that can be sent while output is held.
	maxBatch = 1 << 16
	// linger is how long a streamSender outlives its reader, whose last requests may arrive after the news that it has stopped.
	linger = time.Second
)

// An streamSender is the sending end of a stream: an actor from which the reader
// requests one message at a time. It outlives the grain, so that the reader can
// drain the buffer.
//
// Output is held while the streaming method runs and while the grain has unsaved
// state. The reader cannot consume held messages, so they do not count against
// streamBuffer. They are released as one batch, which extends the buffer until
// the reader has caught up.
type streamSender struct {
	system  *actor.System
	pid     *actor.PID
	grain   *actor.PID
	reader  *actor.PID
	streams *streams
	unpin   func()             // lets the grain go idle again; may be nil, and never changes once last is set
	done    chan struct{}      // closed when last is set
	feed    grains.StreamQueue // replies that wait for room on the connection to the reader

	mu      sync.Mutex
	queue   []any           // messages not yet delivered; see messageOf
	held    int             // number of messages at the end of queue that are held
	kept    int             // number of held messages that belong to earlier steps
	extra   int             // temporary buffer capacity for a released batch
	burst   burst           // the messages that have found the buffer full
	pending []actor.Context // pending requests from the reader
	last    any             // final reply, an *End or an error; nil while the stream is open
	holding bool            // new output is held; see joinHold
	endHeld bool            // last is held
	endKept bool            // last is held, and belongs to an earlier step
	room    chan struct{}   // closed to wake callers of wait; nil if there are none
	ready   chan struct{}   // wakes a local reader, which makes no requests; nil for any other
}

// Receive handles the reader's requests and its termination.
func (o *streamSender) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		ctx.Watch(o.reader)
	case attachLocal:
		ctx.Respond(o.attachLocal())
	case *grainpb.Next:
		o.mu.Lock()
		o.pending = append(o.pending, ctx)
		o.flushAndUnlock()
	case *actor.Terminated:
		why := grainpb.End_COMPLETE
		if m.Reason != nil {
			why = grainpb.End_ITSELF
		}
		o.feed.Replace(&grainpb.End{Why: grainpb.End_ITSELF}) // frees the messages, and the connection for other readers
		o.abandon(why, m.Reason != nil)
		if m.Reason != nil {
			ctx.Stop(ctx.Self())
			return
		}
		o.clearQueue()
		ctx.SetReceiveTimeout(linger)
	case *actor.ReceiveTimeout:
		ctx.Stop(ctx.Self())
	case *actor.Stopping:
		o.abandon(grainpb.End_LEAVING, false)
	}
}

// abandon ends the stream because the streamSender is about to stop, and replies to
// the pending requests.
//
// If the reader is unreachable, only its first request gets a reply. That one is
// needed because the reader's node may not have noticed the disconnection, and
// the reader would otherwise wait forever.
func (o *streamSender) abandon(why grainpb.End_Why, unreachable bool) {
	o.mu.Lock()
	if unreachable {
		o.pending = o.pending[:min(1, len(o.pending))]
	}
	o.discard(why)
	o.holding = false
	o.setLast(&grainpb.End{Why: why})
	o.flushAndUnlock()
}

// clearQueue frees the messages of an abandoned stream.
func (o *streamSender) clearQueue() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.queue = nil
}

func (o *streamSender) send(m any) error {
	o.mu.Lock()
	defer o.flushAndUnlock()
	if o.last != nil {
		if end, ok := o.last.(*grainpb.End); ok && end.GetWhy() == grainpb.End_BEHIND {
			return ErrBehind
		}
		return ErrStreamEnded
	}
	o.joinHold()
	if len(o.queue)-o.held < o.capacity() {
		o.burst = burst{}
	} else {
		o.burst.add(messageOf(m))
	}
	if o.burst.exceedsLimits() || o.held == maxBatch {
		o.setLast(&grainpb.End{Why: grainpb.End_BEHIND})
		return ErrBehind
	}
	o.queue = append(o.queue, m)
	if o.holding {
		if o.held == o.kept && o.system.Internal(hooks.Key{}).Caller() != o.grain {
			o.kept++ // a goroutine cannot see the changes of the running step
		}
		o.held++
	}
	return nil
}

// end ends the stream, unless it has already ended. The reader receives last
// after the messages that were sent.
func (o *streamSender) end(last any) {
	o.mu.Lock()
	o.joinHold()
	o.setLast(last)
	o.flushAndUnlock()
}

// hasOutput reports whether any message is waiting to be delivered.
func (o *streamSender) hasOutput() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.queue) > 0
}

// hasHeldOutput reports whether any message is being held.
func (o *streamSender) hasHeldOutput() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.held > 0
}

// joinHold brings o.holding up to date before an open stream is used. The caller must hold o.mu.
func (o *streamSender) joinHold() {
	if !o.holding && o.last == nil {
		o.holding = o.streams.joinHold(o)
	}
}

// endStep ends one step's share of the held output. Unless keep is true, it drops that share and,
// if there was any, interrupts the stream after the messages of earlier steps.
func (o *streamSender) endStep(keep bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !keep && (o.held > o.kept || o.endHeld && !o.endKept) {
		end := &grainpb.End{Why: grainpb.End_FAILED}
		o.setLast(end)
		o.queue = o.queue[:len(o.queue)-(o.held-o.kept)]
		o.last, o.held = end, o.kept
	}
	o.kept, o.endKept = o.held, o.endHeld
}

// releaseKept delivers the held output of the steps that have ended.
func (o *streamSender) releaseKept() {
	o.mu.Lock()
	o.extra = max(o.extra, o.kept)
	o.held, o.kept, o.endHeld, o.endKept = o.held-o.kept, 0, o.endHeld && !o.endKept, false
	o.flushAndUnlock()
}

// release delivers the held output if saved is true, and discards it otherwise.
func (o *streamSender) release(saved bool) {
	o.mu.Lock()
	if !saved {
		o.discard(grainpb.End_FAILED)
	}
	o.extra = max(o.extra, o.held)
	o.held, o.kept, o.holding, o.endHeld, o.endKept = 0, 0, false, false, false
	o.flushAndUnlock()
}

// discard drops the held output. If there was any, it interrupts the stream so
// that the reader cannot miss the gap. The caller must hold o.mu.
func (o *streamSender) discard(why grainpb.End_Why) {
	if o.held == 0 && !o.endHeld {
		return
	}
	end := &grainpb.End{Why: why}
	o.setLast(end)
	o.queue = o.queue[:len(o.queue)-o.held]
	o.last, o.held, o.kept, o.endHeld = end, 0, 0, false
}

// setLast records the final reply if there is none yet. The caller must hold o.mu.
func (o *streamSender) setLast(last any) {
	if o.last == nil {
		o.last, o.endHeld = last, o.holding
		close(o.done)
	}
}

// flushAndUnlock replies to as many pending requests as it can. It unlocks o.mu
// before it sends the replies. Each request has its own future, so concurrent
// flushes cannot reorder messages.
func (o *streamSender) flushAndUnlock() {
	n := min(len(o.pending), len(o.queue)-o.held)
	messages, last := o.queue[:n], o.last
	o.queue, o.extra = o.queue[n:], max(o.extra-n, 0)
	ended := last != nil && !o.endHeld
	if ended && len(o.queue) == 0 {
		n = len(o.pending)
	}
	requests := o.pending[:n]
	o.pending = o.pending[n:]
	o.wakeSenders()
	if ended || len(o.queue) > o.held {
		o.wakeLocal()
	}
	o.mu.Unlock()
	if ended {
		o.streams.remove(o)
	}
	for i, ctx := range requests {
		reply := last
		if i < len(messages) {
			reply = messageOf(messages[i])
		}
		o.system.Internal(hooks.Key{}).RespondThrough(ctx, &o.feed, reply)
	}
	clear(messages)
}

// wakeSenders wakes the callers of wait if there is room. The caller must hold o.mu.
func (o *streamSender) wakeSenders() {
	if o.room != nil && len(o.queue) < streamBuffer {
		close(o.room)
		o.room = nil
	}
}

func (o *streamSender) wait(ctx context.Context) error {
	for {
		o.mu.Lock()
		if o.last != nil {
			o.mu.Unlock()
			return ErrStreamEnded
		}
		o.joinHold()
		// A handler must not wait for the reader to consume held messages,
		// because they are released only when the handler returns.
		if len(o.queue) < streamBuffer || o.holding && o.system.Internal(hooks.Key{}).Caller() == o.grain {
			o.mu.Unlock()
			return nil
		}
		if o.room == nil {
			o.room = make(chan struct{})
		}
		room := o.room
		o.mu.Unlock()
		select {
		case <-room:
		case <-o.done:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
