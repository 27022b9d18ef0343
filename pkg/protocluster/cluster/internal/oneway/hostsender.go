package oneway

import (
	"context"
	"errors"
	"runtime"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A hostSender is the goroutine that sends the window's batches to one member, and passes that member's acks back to the window.
// The [Sender] starts one when it first has a message for the member. It lasts for one session; see run.
//
// Only its own goroutine uses it, except for wake.
type hostSender struct {
	*Sender
	address string
	wake    chan struct{} // signals that there may be a batch to send

	// These are set when the session opens.
	member  string // the member's ID; the session ends once the view lacks it
	session uint64 // the ID that the member has given the session
	limit   int    // the size of the largest message that the member accepts

	sessionLost bool        // the member has replied that it doesn't know the session
	attempts    []attempt   // those in progress, oldest first
	overdue     *time.Timer // closes the connection if the oldest attempt gets no answer; nil without attempts
	failures    int         // how often in a row the attempts have failed
	encoder     wire.Batch
}

// An attempt is one request that carries a batch to the member.
type attempt struct {
	batch *batch
	size  int           // the bytes of the encoded batch
	reply *actor.Future // has no timeout, because repeating a batch that is merely slow would add to the load of a slow link
}

const (
	// answerTimeout is how long the oldest attempt may go unanswered. A large batch gets this long for each wire.BatchBytes. It is a
	// last resort, because the transport fails a request within seconds if its connection breaks or falls silent.
	answerTimeout = time.Minute
	// idleTimeout is how long a hostSender stays open without use, at least. At most, it is twice that.
	idleTimeout = time.Minute
)

// wakeHostSender makes the hostSender to address look for a batch, and starts it if necessary. s.mu must be held, and s not stopped.
func (s *Sender) wakeHostSender(address string) {
	hs := s.hostSenders[address]
	if hs == nil {
		hs = &hostSender{Sender: s, address: address, wake: make(chan struct{}, 1)}
		s.hostSenders[address] = hs
		s.tasks.Go("channel", hs.run)
	}
	select {
	case hs.wake <- struct{}{}:
	default:
	}
}

// run opens a session, sends batches, and ends the session, with the member's receipt if it has left one. The queues that still have
// messages then become unrouted, and routing.go passes each to a hostSender again.
func (hs *hostSender) run(ctx context.Context) {
	var receipt *clusterpb.Receipt
	if hs.open(ctx) {
		hs.serve(ctx)
		hs.concludeAll(ctx)
		receipt = hs.findReceipt(ctx)
	}
	hs.update(hs.address, func() report {
		delete(hs.hostSenders, hs.address)
		if receipt != nil {
			return hs.applyReceipt(receipt)
		}
		return hs.window.Abandon(hs.address)
	})
}

// open asks the member for a session, and reports whether it got one. It retries until the view changes, because the grains may then
// be elsewhere. If the address is not in the view, it only pauses once, so that routing the queues again doesn't become a busy loop.
func (hs *hostSender) open(ctx context.Context) bool {
	view := hs.Roster.View()
	member, isMember := view.At(hs.address)
	for failures := 1; ; failures++ {
		if isMember {
			request := peermsg.OpenSession()
			answer, _ := hs.System.RequestFuture(roster.Endpoint(hs.address), request, answerTimeout).Wait(ctx)
			if reply, ok := answer.(*clusterpb.ContractReply); ok {
				hs.member = member.ID
				hs.session = reply.GetSession()
				hs.limit = int(reply.GetMaxMessageBytes())
				return true
			}
		}
		if !pause(ctx, failures, maxPause) || hs.Roster.View() != view || !isMember {
			return false
		}
	}
}

// serve sends batches until the member is gone or has lost the session, the hostSender is idle, or ctx is done.
func (hs *hostSender) serve(ctx context.Context) {
	idle := time.NewTicker(idleTimeout)
	defer idle.Stop()
	used := false // a batch has been sent since the last tick

	for !hs.sessionLost && ctx.Err() == nil {
		view, viewChanged := hs.Roster.Views.Load()
		if !view.Has(hs.member) {
			return
		}
		for b := hs.next(); b != nil; b = hs.next() {
			hs.send(b)
			used = true
		}

		var answered <-chan struct{} // nil without attempts, which blocks its case
		if len(hs.attempts) > 0 {
			answered = hs.attempts[0].reply.Done()
		}
		select {
		case <-hs.wake:
			runtime.Gosched() // let the callers of Send add more messages, so that the batch is larger
		case <-answered:
			hs.concludeAnswered(ctx)
		case <-idle.C:
			if !used && len(hs.attempts) == 0 {
				return
			}
			used = false
		case <-viewChanged:
		case <-ctx.Done():
		}
	}
}

// next returns the next batch to send, or nil.
func (hs *hostSender) next() *batch {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	return hs.window.Next(hs.address)
}

// send begins an attempt to send b, and doesn't wait for the reply.
func (hs *hostSender) send(b *batch) {
	// Read this member's ID before encoding. A removed member revokes its publications before it gets a new ID, so a batch with the
	// new ID has none of the old publications. See publication.go.
	sends := &clusterpb.Sends{Session: hs.session, Number: b.Number, Floor: b.OldestUnacked, Member: hs.Roster.Self().ID}
	sends.Batch = hs.encodeBatch(b)
	for k, p := range b.Overdrawn() {
		sends.Overdrawn = append(sends.Overdrawn, k.target(p))
	}

	reply := hs.System.RequestFuture(actor.NewPID(hs.address, ReceiverID), sends, 0)
	hs.attempts = append(hs.attempts, attempt{b, len(sends.GetBatch()), reply})
	if len(hs.attempts) == 1 {
		hs.watchOldest()
	}
}

// watchOldest starts the timer of the oldest attempt, in place of the previous one's. An attempt thus has its full time once those
// ahead of it have been answered, however slow the link is.
func (hs *hostSender) watchOldest() {
	if hs.overdue != nil {
		hs.overdue.Stop()
		hs.overdue = nil
	}
	if len(hs.attempts) == 0 {
		return
	}

	a := hs.attempts[0]
	timeout := answerTimeout * time.Duration(max(a.size/wire.BatchBytes, 1))
	hs.overdue = time.AfterFunc(timeout, func() {
		why := wire.Fault(wire.ErrUnreachable, "%s has confirmed no one-way message for %v", hs.address, timeout)
		hs.Remote.Internal(hooks.Key{}).Reset(hs.address, why)
		a.reply.Fail(actor.ErrUnknownOutcome) // in case the attempt was not on the connection that was reset
	})
}

// concludeAnswered ends the oldest attempts, as far as they have results. The member takes batches only in order, so if one attempt
// has failed, the later ones usually fail too. It then waits for all of them, and backs off before serve sends their batches again.
func (hs *hostSender) concludeAnswered(ctx context.Context) {
	for len(hs.attempts) > 0 && hs.attempts[0].reply.Completed() {
		if hs.concludeOldest() {
			hs.failures = 0
			continue
		}

		hs.concludeAll(ctx)
		hs.failures++
		if !hs.sessionLost {
			pause(ctx, hs.failures, maxPause)
		}
	}
}

// concludeAll waits for the result of each attempt, and ends it. Once ctx is done, the remaining attempts fail with an unknown outcome.
func (hs *hostSender) concludeAll(ctx context.Context) {
	for len(hs.attempts) > 0 {
		select {
		case <-hs.attempts[0].reply.Done():
		case <-ctx.Done():
			hs.attempts[0].reply.Fail(actor.ErrUnknownOutcome)
		}
		hs.concludeOldest()
	}
}

// concludeOldest ends the oldest attempt, which must have a result, by passing that result to the window. It reports whether the
// result is an ack.
func (hs *hostSender) concludeOldest() bool {
	a := hs.attempts[0]
	hs.attempts[0] = attempt{} // so that the array doesn't keep the batch alive
	hs.attempts = hs.attempts[1:]
	hs.watchOldest()

	answer, err := a.reply.Result()
	reply, replied := answer.(*clusterpb.SendsReply)
	if reply.GetOutcome() == clusterpb.SendsReply_JUDGED { // the wire protocol's name for an ack
		ack := hs.decodeAck(a.batch, reply)
		hs.update(hs.address, func() report { return hs.window.Confirm(hs.address, a.batch, ack) })
		return true
	}

	hs.sessionLost = hs.sessionLost || reply.GetOutcome() == clusterpb.SendsReply_UNKNOWN_SESSION
	hs.mu.Lock()
	defer hs.mu.Unlock()
	// Any other reply means that the member has taken nothing in this attempt. Without a reply, only ErrNotDelivered proves that.
	inDoubt := !replied && !errors.Is(err, actor.ErrNotDelivered)
	hs.window.Fail(a.batch, inDoubt)
	return false
}
