package oneway

import (
	"context"
	"errors"
	"runtime"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

const (
	// answerTimeout is how long the oldest attempt may go unanswered, or that for each wire.BatchBytes of a larger one. It is a last
	// resort, because the transport fails a request within seconds if its connection breaks or falls silent.
	answerTimeout = time.Minute
	// idleTimeout is how long a hostSender stays open without use, at least. At most, it is twice that.
	idleTimeout = time.Minute
)

// A hostSender sends the window's batches to one member, in one session. Only its goroutine uses it, except for wake.
type hostSender struct {
	*Sender
	address string
	wake    chan struct{} // signals that there may be a batch to send

	member   string // its ID; the hostSender closes once the view lacks it
	session  uint64
	limit    int  // the size of the largest message that the member accepts
	lost     bool // the member does not recognize the session
	attempts []attempt
	overdue  *time.Timer // ends the connection if the oldest attempt gets no answer; nil without attempts
	failures int         // in a row
	encoder  wire.Batch
}

type attempt struct {
	batch *batch
	size  int
	reply *actor.Future // has no timeout, so a batch is repeated only after its connection has failed
}

// wakeHostSender makes the hostSender to address look for a batch, and opens it if necessary. s.mu must be held, and s not stopped.
func (s *Sender) wakeHostSender(address string) {
	c := s.hostSenders[address]
	if c == nil {
		c = &hostSender{Sender: s, address: address, wake: make(chan struct{}, 1)}
		s.hostSenders[address] = c
		s.tasks.Go("channel", c.run)
	}
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// run serves one session. The messages that remain become unrouted queues, which find their way to a new hostSender.
func (c *hostSender) run(ctx context.Context) {
	var receipt *clusterpb.Receipt
	if c.open(ctx) {
		c.serve(ctx)
		c.concludeAll(ctx)
		receipt = c.findReceipt(ctx)
	}
	c.update(c.address, func() report {
		delete(c.hostSenders, c.address)
		if receipt != nil {
			return c.applyReceipt(receipt)
		}
		return c.window.Abandon(c.address)
	})
}

// open asks the member for a session. If that keeps failing, it gives up at the next view, in which the grains may be elsewhere.
func (c *hostSender) open(ctx context.Context) bool {
	view := c.Roster.View()
	member, isMember := view.At(c.address)
	for failures := 1; ; failures++ {
		if isMember {
			request := peermsg.OpenSession()
			answer, _ := c.System.RequestFuture(roster.Endpoint(c.address), request, answerTimeout).Wait(ctx)
			if reply, ok := answer.(*clusterpb.ContractReply); ok {
				c.member, c.session, c.limit = member.ID, reply.GetSession(), int(reply.GetMaxMessageBytes())
				return true
			}
		}
		if !pause(ctx, failures, maxPause) || c.Roster.View() != view || !isMember {
			return false
		}
	}
}

// serve sends batches until the member is gone or has lost the session, the hostSender is idle, or ctx is done.
func (c *hostSender) serve(ctx context.Context) {
	idle, used := time.NewTicker(idleTimeout), false
	defer idle.Stop()
	for !c.lost && ctx.Err() == nil {
		view, viewChanged := c.Roster.Views.Load()
		if !view.Has(c.member) {
			return
		}
		for b := c.next(); b != nil; b = c.next() {
			c.send(b)
			used = true
		}

		var answered <-chan struct{}
		if len(c.attempts) > 0 {
			answered = c.attempts[0].reply.Done()
		}
		select {
		case <-c.wake:
			runtime.Gosched() // let senders add to the batch
		case <-answered:
			c.concludeAnswered(ctx)
		case <-idle.C:
			if !used && len(c.attempts) == 0 {
				return
			}
			used = false
		case <-viewChanged:
		case <-ctx.Done():
		}
	}
}

func (c *hostSender) next() *batch {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.window.Next(c.address)
}

// send begins an attempt.
func (c *hostSender) send(b *batch) {
	sends := &clusterpb.Sends{Session: c.session, Number: b.Number, Floor: b.OldestUnacked, Member: c.Roster.Self().ID}
	sends.Batch = c.encodeBatch(b) // second, because a member revokes its publications before it gets a new ID
	for k, p := range b.Overdrawn() {
		sends.Overdrawn = append(sends.Overdrawn, k.target(p))
	}

	reply := c.System.RequestFuture(actor.NewPID(c.address, ReceiverID), sends, 0)
	c.attempts = append(c.attempts, attempt{b, len(sends.GetBatch()), reply})
	if len(c.attempts) == 1 {
		c.watchOldest()
	}
}

// watchOldest starts the timer of the oldest attempt, in place of the previous one's. An attempt thus has its full time once those
// ahead of it have been answered, however slow the link is.
func (c *hostSender) watchOldest() {
	if c.overdue != nil {
		c.overdue.Stop()
		c.overdue = nil
	}
	if len(c.attempts) == 0 {
		return
	}

	a := c.attempts[0]
	timeout := answerTimeout * time.Duration(max(a.size/wire.BatchBytes, 1))
	c.overdue = time.AfterFunc(timeout, func() {
		why := wire.Fault(wire.ErrUnreachable, "%s has confirmed no one-way message for %v", c.address, timeout)
		c.Remote.Internal(hooks.Key{}).Reset(c.address, why)
		a.reply.Fail(actor.ErrUnknownOutcome) // in case it was not on that connection
	})
}

func (c *hostSender) confirm(b *batch, ack window.Ack) {
	c.update(c.address, func() report { return c.window.Confirm(c.address, b, ack) })
}

// concludeAnswered ends the oldest attempts, as far as they have results. After a failure, the later ones are bound to fail
// too, so it waits for them, and backs off before they are all repeated.
func (c *hostSender) concludeAnswered(ctx context.Context) {
	for len(c.attempts) > 0 && c.attempts[0].reply.Completed() {
		if c.concludeOldest() {
			c.failures = 0
			continue
		}
		c.concludeAll(ctx)
		if c.failures++; !c.lost {
			pause(ctx, c.failures, maxPause)
		}
	}
}

// concludeAll waits for all attempts, unless ctx is done first.
func (c *hostSender) concludeAll(ctx context.Context) {
	for len(c.attempts) > 0 {
		select {
		case <-c.attempts[0].reply.Done():
		case <-ctx.Done():
			c.attempts[0].reply.Fail(actor.ErrUnknownOutcome)
		}
		c.concludeOldest()
	}
}

// concludeOldest ends the oldest attempt, which must have a result, and reports whether that is an ack.
func (c *hostSender) concludeOldest() bool {
	a := c.attempts[0]
	c.attempts[0] = attempt{} // so that the array doesn't keep the batch alive
	c.attempts = c.attempts[1:]
	c.watchOldest()
	answer, err := a.reply.Result()
	reply, replied := answer.(*clusterpb.SendsReply)
	if reply.GetOutcome() == clusterpb.SendsReply_JUDGED {
		c.confirm(a.batch, c.decodeAck(a.batch, reply))
		return true
	}

	c.lost = c.lost || reply.GetOutcome() == clusterpb.SendsReply_UNKNOWN_SESSION
	c.mu.Lock()
	defer c.mu.Unlock()
	inDoubt := !replied && !errors.Is(err, actor.ErrNotDelivered)
	c.window.Fail(a.batch, inDoubt)
	return false
}
