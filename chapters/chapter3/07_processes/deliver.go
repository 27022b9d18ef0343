package processes

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	frames "github.com/protocluster/workshop/chapters/chapter3/02_frames"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// replyPrefix starts the ID of a PID that stands for a remote caller's pending
// request.
const replyPrefix = "question/"

// Deliver queues a message for an actor on another node. It implements actor.Transport.
func (r *Remote) Deliver(to *actor.PID, e actor.Envelope) error {
	number, isReply := strings.CutPrefix(to.ID, replyPrefix)
	message, err := r.encode(e.Message)
	if err != nil && isReply {
		message, err = r.encode(err) // reply with the error, so that the caller does not wait for a timeout
	}
	if err != nil {
		return fmt.Errorf("processes: %w: %w", actor.ErrNotDelivered, err)
	}
	p, err := r.peer(to.Address)
	if err != nil {
		return err
	}
	l := letter{From: r.address, To: to.ID, Message: message}
	switch future := actor.FutureOf(e.Sender); {
	case isReply:
		l.Answer = true
		if l.Number, err = strconv.ParseUint(number, 10, 64); err != nil {
			return fmt.Errorf("processes: %w: %w", actor.ErrNoActor, err)
		}
	case future != nil:
		if e.Meta != nil && !e.Meta.Deadline.IsZero() {
			l.Wait = max(time.Until(e.Meta.Deadline), 1)
		}
		return r.ask(p, l, future)
	case e.Sender != nil:
		l.Sender = r.known(e.Sender)
	}
	return r.post(p, l)
}

// known returns pid in a form that other nodes can use. A PID created before Start has no
// network address.
func (r *Remote) known(pid *actor.PID) *actor.PID {
	if pid.Address == "" || pid.Address == "local" {
		return actor.NewPID(r.address, pid.ID)
	}
	return pid
}

// post encodes l and queues it on the peer's endpoint.
func (r *Remote) post(p *peer, l letter) error {
	data, err := r.types.Encode(l)
	if len(data) > frames.Limit {
		// checked here, because the endpoint cannot report it to the sender
		err = fmt.Errorf("%w: %d bytes", frames.ErrTooLarge, len(data))
	}
	if err == nil {
		err = p.endpoint.Post(data)
	}
	if err != nil {
		return fmt.Errorf("processes: %s: %w: %w", p.address, actor.ErrNotDelivered, err)
	}
	return nil
}

// pendingRequest is a request that is sent through a peer's table.
type pendingRequest struct {
	letter
	left chan error // receives the result of queuing the request, and later the error from Ask
}

// ask sends a request through the peer's table and completes future with the reply. It
// returns once the request has been queued, which preserves its order relative to other
// messages.
func (r *Remote) ask(p *peer, l letter, future *actor.Future) error {
	if !future.MarkSent() {
		return fmt.Errorf("processes: %w: the caller is no longer waiting", actor.ErrNotDelivered)
	}
	left := make(chan error, 2)
	err := r.start(func() {
		ctx, cancel := context.WithCancel(r.ctx)
		defer cancel()
		r.running.Go(func() {
			defer cancel()
			select {
			case <-future.Done(): // the caller has given up
			case <-ctx.Done():
			}
		})
		reply, err := p.requests.Ask(ctx, pendingRequest{l, left})
		if err != nil {
			future.Fail(err)
		} else {
			future.Complete(reply)
		}
		left <- err
	})
	if err != nil {
		return err
	}
	return <-left
}

// sendTo returns the send function for a peer's table.
func (r *Remote) sendTo(p *peer) func(number uint64, message any) error {
	return func(number uint64, message any) error {
		q, _ := message.(pendingRequest)
		q.Number = number + 1
		err := r.post(p, q.letter)
		q.left <- err
		return err
	}
}
