package persistence

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
)

// This file has what a handler sends that could reveal unsaved state, and that therefore waits for the save: replies, forwarded
// requests, and publications to topics.

// A heldAnswer is a reply or a forwarded request that may reveal the state, and so waits until the state is saved.
type heldAnswer struct {
	actor.Envelope

	answerTo      *trackedMessage // nil if the activation no longer tracks the request
	from          actor.Context
	to            *actor.PID
	sendFunc      actor.SendFunc // nil unless it came through the sender middleware
	revealsUndone bool           // it may reveal changes that have been undone
}

// forwards reports whether o passes a request on to another actor.
func (o *heldAnswer) forwards() bool {
	return o.Sender != nil && !isFuture(o.to) && !o.Sender.Equal(o.from.Self())
}

// isForPostedMessage reports whether o answers or forwards a posted message, which the activation may no longer track.
func (o *heldAnswer) isForPostedMessage() bool {
	if o.answerTo != nil {
		return o.answerTo.posted != nil
	}
	return o.from.Header(grains.MessageID) != ""
}

// leavesNode reports whether o goes to another node.
func (o *heldAnswer) leavesNode() bool {
	return o.to != nil && !slices.Contains([]string{"", "local", o.from.System().Address()}, o.to.Address)
}

// caller returns the PID that is waiting for o or for the answer to it.
func (o *heldAnswer) caller() *actor.PID {
	if o.forwards() {
		return o.Sender
	}
	return o.to
}

// classify returns the kind of answer that o is.
func (o *heldAnswer) classify() commit.Answer {
	err, failed := o.Message.(error)
	_, rejected := err.(*actor.RejectedError) //nolint:errorlint // a wrapped rejection is about another message
	switch {
	case o.forwards():
		return commit.Forward
	case !failed:
		return commit.Reply
	case rejected && errors.Is(err, actor.ErrUnknownOutcome):
		return commit.Unknown
	case rejected:
		return commit.Rejection
	case isFinal(err):
		return commit.Final
	case o.answerTo != nil && o.answerTo.keyed != nil && o.answerTo.keyed.IsTemporary(err):
		return commit.Temporary
	}
	return commit.Error
}

// reply returns the message of o in the form that the caller receives for the given outcome.
func (o *heldAnswer) reply(outcome commit.Outcome) any {
	message := outbox.WithoutDelay(o.Message)
	final, wasFinal := message.(*finalError)
	if wasFinal {
		message = final.error
	}
	ordinary := wasFinal || outcome == commit.SendAsError
	if rejected, ok := message.(*actor.RejectedError); ok && ordinary {
		return &actor.ReplyError{Err: rejected}
	}
	return message
}

// send passes o on unchanged.
func (o *heldAnswer) send() {
	if o.sendFunc != nil {
		o.sendFunc(o.from, o.to, o.Envelope)
	}
}

// respond sends reply, in place of o, to the sender of ctx.
func (o *heldAnswer) respond(ctx actor.Context, reply any) {
	if o.sendFunc != nil {
		o.sendFunc(ctx, ctx.Sender(), actor.Envelope{Message: reply, Sender: o.Sender, Meta: o.Meta})
	} else {
		ctx.System().Internal(hooks.Key{}).Reply(ctx, reply)
	}
}

// indexOfAnswer returns the index of the answer that answers r, or -1. For a posted message or
// reminder, any error outranks other answers, and forwarding outranks a reply.
func (r *trackedMessage) indexOfAnswer(answers []heldAnswer) int {
	best := -1
	for i := range answers {
		switch o := &answers[i]; {
		case o.answerTo != r: // it is for another request
		case !r.arrival.IsPostedOrReminder() || o.classify().Failure():
			return i
		case best < 0 || o.forwards():
			best = i
		}
	}
	return best
}

// detachReplies replaces the step's replies with copies, because they may point into the state. A reply to another node is
// encoded before the next step begins, unless it waits in a batch.
func (sf *stepFinisher) detachReplies() {
	for i := range sf.answers {
		o := &sf.answers[i]
		encodedInTime := !sf.batchesCommits && o.leavesNode()
		copied := sf.outputGate != nil && sf.outputGate.IsCopy(o.Message)
		if !o.forwards() && !encodedInTime && !copied {
			o.Message = deepcopy.Copy(o.Message)
		}
	}
}

// An outputGate is an actor with output other than replies, such as the streams of a typed
// grain. That output must also wait for the save.
type outputGate interface {
	BufferOutput()            // starts holding output back
	IsCopy(reply any) bool    // reports whether the actor has copied reply in the current step
	EndStep(keep bool)        // keeps or drops the output of the step
	ReleaseKept()             // sends the output of the steps that have ended; any goroutine may call it
	ReleaseOutput(saved bool) // stops holding output back, and sends it if the save has succeeded
}

// isFuture reports whether pid refers to a local or remote future, which means that a caller waits for one reply.
func isFuture(pid *actor.PID) bool { return actor.Internal(hooks.Key{}).IsFuture(pid) }

const (
	// A step may publish maxPublishedBytes bytes, of which each publication takes at least minPublicationBytes.
	maxPublishedBytes, minPublicationBytes = 64 << 20, 1 << 10
	// maxPublishWait is how long a commit's replies wait for its publications to reach their topics. That keeps them
	// ahead of what the callers do next, and of those of the grain's next activation.
	maxPublishWait = time.Second
)

var errPublishedTooMuch = fmt.Errorf("%w: the handler's publications exceed 65,536 messages or 64 MiB; call state.Save between them",
	actor.ErrOverloaded)

// InStep implements grains.Persistence.
func (*Kind) InStep(ctx context.Context) bool {
	a := activationOf(ctx)
	return a != nil && a.replier.calledFromHandler(ctx)
}

// Publish implements grains.Persistence.
func (*Kind) Publish(ctx context.Context, p grains.Publication) error {
	if a := activationOf(ctx); a != nil && a.replier.calledFromHandler(ctx) {
		if held, err := a.replier.bufferPublication(p); held || err != nil {
			return err
		}
	}
	p.Send()
	return nil
}

// bufferPublication adds p to the running step, if there is one.
func (rp *replier) bufferPublication(p grains.Publication) (held bool, _ error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	switch s := rp.currentStep; {
	case s == nil:
		return false, nil
	case s.publishedBytes >= maxPublishedBytes:
		return false, errPublishedTooMuch
	default:
		s.published = append(s.published, p)
		s.publishedBytes += max(p.Size(), minPublicationBytes)
		return true, nil
	}
}

// takePublished removes and returns the publications of s that follow the first n.
func (rp *replier) takePublished(s *step, n int) []grains.Publication {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	taken := s.published[n:]
	s.published = s.published[:n:n]
	for _, p := range taken {
		s.publishedBytes -= max(p.Size(), minPublicationBytes)
	}
	return taken
}

// publish sends the publications of steps, which have been saved.
func publish(steps []*finishedStep) {
	var all []grains.Publication
	for _, e := range steps {
		all = append(all, e.published...)
	}
	if len(all) == 0 {
		return
	}
	for _, p := range all {
		p.Send()
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(steps[0].ctx), maxPublishWait)
	defer cancel()
	for _, p := range all {
		p.Await(ctx)
	}
}
