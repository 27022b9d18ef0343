package persistence

import (
	"errors"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
)

// A heldAnswer is a reply or a forwarded request that the replier has intercepted. It may reveal the state, so it waits until the state is
// saved. Its fields are what is needed to send it then.
type heldAnswer struct {
	actor.Envelope // the reply, or the request that is being forwarded

	from     actor.Context  // the context through which it was sent
	to       *actor.PID     // the caller, or the actor to which the request is forwarded
	sendFunc actor.SendFunc // the rest of the sender middleware; nil if the answer has come another way, as through a proxy sender

	answerTo      *trackedMessage // the message that it answers; nil if the activation no longer tracks that
	revealsUndone bool            // it was sent by a run of the handler that an incoming filter has started, and that was undone
}

// forwards reports whether a passes a request on to another actor. Such a message names a third party, the caller, as its sender.
func (a *heldAnswer) forwards() bool {
	if a.Sender == nil || isFuture(a.to) { // a future takes only a reply
		return false
	}
	return !a.Sender.Equal(a.from.Self())
}

// caller returns the PID that is waiting for a, or for the reply to the request that a forwards.
func (a *heldAnswer) caller() *actor.PID {
	if a.forwards() {
		return a.Sender
	}
	return a.to
}

// isFuture reports whether pid refers to a local or remote future, which means that a caller waits for one reply.
func isFuture(pid *actor.PID) bool { return actor.Internal(hooks.Key{}).IsFuture(pid) }

// isForPostedMessage reports whether a answers or forwards a posted message.
func (a *heldAnswer) isForPostedMessage() bool {
	if a.answerTo != nil {
		return a.answerTo.posted != nil
	}
	return a.from.Header(grains.MessageID) != "" // the message is no longer tracked, but its context still has its ID
}

// classify returns what sort of answer a is. From that, package commit decides whether to keep the step's changes and to store the answer.
func (a *heldAnswer) classify() commit.Answer {
	err, failed := a.Message.(error)
	_, rejected := err.(*actor.RejectedError) //nolint:errorlint // a wrapped rejection is about another message
	switch {
	case a.forwards():
		return commit.Forward
	case !failed:
		return commit.Reply
	case rejected && errors.Is(err, actor.ErrUnknownOutcome):
		return commit.Unknown
	case rejected:
		return commit.Rejection
	case isFinal(err): // the handler has marked it with state.Final
		return commit.Final
	}

	// An error is stored under its request's key, unless it says that a repeat may succeed.
	isForKeyedRequest := a.answerTo != nil && a.answerTo.keyed != nil
	if isForKeyedRequest && a.answerTo.keyed.IsTemporary(err) {
		return commit.Temporary
	}
	return commit.Error
}

// reply returns the message of a in the form that the caller receives for the given outcome.
func (a *heldAnswer) reply(outcome commit.Outcome) any {
	// Remove the wrappers of state.RetryAfter and state.Final, which are only for the library.
	message := outbox.WithoutDelay(a.Message)
	final, wasFinal := message.(*finalError)
	if wasFinal {
		message = final.error
	}

	// A rejection tells the caller that nothing has happened, and that it may retry. If the error is final, or the request has had an
	// effect after all (commit.SendAsError), the rejection is sent as an ordinary error instead.
	rejection, isRejection := message.(*actor.RejectedError)
	if isRejection && (wasFinal || outcome == commit.SendAsError) {
		return &actor.ReplyError{Err: rejection}
	}
	return message
}

// send passes a on unchanged.
func (a *heldAnswer) send() {
	if a.sendFunc != nil {
		a.sendFunc(a.from, a.to, a.Envelope)
	}
}

// respond sends reply, in place of a, to the sender of ctx.
func (a *heldAnswer) respond(ctx actor.Context, reply any) {
	if a.sendFunc != nil {
		a.sendFunc(ctx, ctx.Sender(), actor.Envelope{Message: reply, Sender: a.Sender, Meta: a.Meta})
	} else {
		ctx.System().Internal(hooks.Key{}).Reply(ctx, reply)
	}
}

// leavesNode reports whether a goes to another node.
func (a *heldAnswer) leavesNode() bool {
	if a.to == nil {
		return false
	}
	localAddresses := []string{"", "local", a.from.System().Address()} // a PID may name this node in any of these ways
	return !slices.Contains(localAddresses, a.to.Address)
}

// copyReplies replaces the replies of a step that has ended with deep copies. A reply may point into the state, which later steps will
// change while the caller is reading the reply.
func (sf *stepFinisher) copyReplies() {
	for i := range sf.answers {
		answer := &sf.answers[i]
		switch {
		case answer.forwards():
			// It is a request, and not a reply.
		case !sf.batchesCommits && answer.leavesNode():
			// It doesn't wait in a batch, so it is encoded for the network before the next step begins.
		case sf.outputGate != nil && sf.outputGate.IsCopy(answer.Message):
			// The actor has copied it already.
		default:
			answer.Message = deepcopy.Copy(answer.Message)
		}
	}
}

// An outputGate is an actor that has other output than answers, such as a typed grain with its streams. That output may reveal the state
// too, so the activation tells the actor when to hold it back, and when to send it.
type outputGate interface {
	BufferOutput()            // starts holding output back
	IsCopy(reply any) bool    // reports whether the actor has copied reply in the current step
	EndStep(keep bool)        // keeps the step's output for a later release, or drops it
	ReleaseKept()             // sends the output that EndStep has kept, and still holds back the rest; any goroutine may call it
	ReleaseOutput(saved bool) // stops holding output back, and sends it if the save has succeeded
}
