package actor

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// finishTimeout limits how long a poisoned actor waits for its continuations, since a
// future may never complete.
const finishTimeout = 30 * time.Second

// WithReentry adds middleware for continuations, which [WithReceiverMiddleware] does not
// see. [Context.ReenterAfter] calls f with its own Context and registers the continuation
// that f returns. Middleware added earlier is outermost.
func (statics) WithReentry(f func(ctx Context, then grains.Continuation) grains.Continuation) PropsOption {
	return func(p *Props) {
		own := p.own()
		if outer := own.reentry; outer != nil {
			own.reentry = func(ctx Context, then grains.Continuation) grains.Continuation { return outer(ctx, f(ctx, then)) }
			return
		}
		own.reentry = f
	}
}

// continuation is the message that ReenterAfter queues when its future completes.
type continuation struct {
	then        grains.Continuation
	value       any
	err         error
	sender      *PID         // the original message's sender, which may be waiting for a reply
	meta        *Meta        // belongs to that message
	number      uint64       // so does this
	incarnation uint64       // the instance that registered the continuation
	index       int          // index in its continuations set
	class       grains.Await // see internals.AllowInterruptAs
	ofTick      bool         // the original message is a grains.Tick
	interrupted func()       // called if the actor gives up on the continuation; may be nil
}

// continuations is an unordered set with constant-time insertion and removal.
type continuations []*continuation

// add adds k and returns the new size of the set.
func (s *continuations) add(k *continuation) int32 {
	k.index = len(*s)
	*s = append(*s, k)
	return int32(len(*s))
}

// remove removes k, which must be in the set, and returns the new size of the set.
func (s *continuations) remove(k *continuation) int32 {
	all, last := *s, len(*s)-1
	all[last].index = k.index
	all[k.index], all[last] = all[last], nil
	*s = all[:last]
	return int32(last)
}

// ReenterAfter arranges for then to be called with the result of f. The continuation runs
// like a message handler, so it may access the actor's state, and the actor handles other
// messages until f completes. To wait for a function instead of a future, use [Reenter].
// A typed grain should use grain.Await.
//
// A pending continuation counts as work: it keeps a virtual actor from becoming idle, and
// a [PoisonPill] waits up to 30 seconds for it. If the actor stops or restarts first,
// then is not called, and a waiting caller gets [ErrUnknownOutcome]. If the actor was
// suspended in the meantime, c is canceled but can still respond.
func (c Context) ReenterAfter(f *Future, then func(value any, err error)) {
	if wrap := c.cell.props.reentry; wrap != nil {
		then = wrap(c, then)
	}
	k := &continuation{then: then, sender: c.sender, meta: c.meta, number: c.number, incarnation: c.cell.incarnation.Load()}
	_, k.ofTick = c.Message().(*grains.Tick)
	c.cell.pendingCount.Store(c.cell.ensureExtras().pending.add(k))
	f.onDone(func(value any, err error) {
		k.value, k.err = value, err
		_ = c.cell.post(Envelope{Message: k, Sender: c.sender, Meta: c.meta})
	})
}

// Busy reports whether a local actor is handling a message, has queued messages, or has
// pending continuations. It does not block.
func (i internals) Busy(pid *PID) bool {
	c := i.s.local(pid)
	return c != nil && c.busy()
}

func (c *cell) busy() bool { return c.runState.Load() == busy || c.pendingCount.Load() > 0 }

// reenter runs k unless it belongs to a previous instance.
func (c *cell) reenter(k *continuation) {
	if c.leased != nil {
		c.leased.replies.Reopen(k.number)
		if k.sender.requestState().hasAnswer() { // the lease check has released that reply by now
			k.meta.releaseCallers()
		}
	}
	if k.incarnation != c.incarnation.Load() {
		return
	}
	c.setPending(c.extras.pending.remove(k))
	k.then(k.value, k.err)
}

// dropContinuations drops the pending continuations and fails the requests that are waiting for
// them.
func (c *cell) dropContinuations() {
	if c.extras == nil || len(c.extras.pending) == 0 {
		return
	}
	for _, k := range c.extras.pending {
		if c.givesUp(k) && k.interrupted != nil {
			k.interrupted()
		}
		if k.sender.isFuture() {
			why := fmt.Errorf("%w: %v stopped or restarted before it replied", ErrUnknownOutcome, &c.pid)
			// an error means that the caller is gone
			_ = c.system.send(k.sender, Envelope{Message: &RejectedError{Reason: why}})
		}
	}
	c.extras.pending = nil
	c.setPending(0)
}

// handlePoisonPill stops the actor once it has no pending continuations, held replies or poisoned
// children.
func (c *cell) handlePoisonPill() {
	if c.props.poisonChildren && c.extras != nil {
		for child := range c.extras.children {
			c.poisonChild(child)
		}
	}
	if !c.unfinished() {
		c.stopGracefully()
		return
	}
	c.phase = windingDown
	c.ensureExtras()
	c.startFinishTimer()
}

// Finish stops a local actor after its current message and its pending continuations,
// waiting up to 30 seconds for the latter. Unlike [System.Stop], it does not cancel the
// actor's Contexts in the meantime. Other queued messages are not handled.
// [WithPoisonedChildren] applies as it does to a [PoisonPill].
func (i internals) Finish(pid *PID) {
	c := i.s.local(pid)
	if c == nil {
		return
	}
	c.postSystem(inTurn(func() {
		switch c.phase {
		case windingDown, stopping: // already stopping soon
		case running:
			c.handlePoisonPill()
		default:
			c.beginStop(nil)
		}
	}))
}

// poison passes a parent's PoisonPill on to c. A child that has already stopped ignores
// it.
func (c *cell) poison() { _ = c.post(Envelope{Message: &PoisonPill{}}) }

func (c *cell) unfinished() bool {
	return c.pendingCount.Load() > 0 || c.awaitsChildren() || c.hasHeldReplies()
}

func (c *cell) awaitsChildren() bool {
	return c.props.poisonChildren && c.extras != nil && len(c.extras.children) > 0
}

// startFinishTimer limits the wait for continuations and for the lease check. The wait for children is
// unlimited, because they are making progress. For the same reason, the time starts over when a draining child's stash has shrunk.
func (c *cell) startFinishTimer() {
	e := c.extras
	if e.finishBy.IsZero() || c.awaitsChildren() || e.stash.Len() < e.stashLenAtTimer {
		e.finishBy = time.Now().Add(finishTimeout)
		e.stashLenAtTimer = e.stash.Len()
	}

	time.AfterFunc(time.Until(e.finishBy), func() {
		c.postSystem(inTurn(func() {
			switch {
			case c.phase != windingDown, time.Now().Before(e.finishBy):
			case c.awaitsChildren():
				c.startFinishTimer()
			default:
				c.stopGracefully()
			}
		}))
	})
}

// runLastContinuations runs the queued continuations and sets other messages aside as undelivered.
func (c *cell) runLastContinuations() {
	for c.phase == windingDown && c.unfinished() {
		empty := c.batch.Empty() && !c.fillBatch()
		if empty && c.mayInterrupt() {
			break
		}
		if empty || !c.mayHandleNext() {
			return
		}
		c.releaseCapacity()
		message, origin := c.batch.Next()
		if k, ok := message.(*continuation); ok {
			c.reenter(k)
			c.releaseReplies(origin.sender)
		} else {
			c.setAside(message, origin)
		}
		c.batch.Done()
	}
	if c.phase == windingDown {
		c.stopGracefully()
	}
}
