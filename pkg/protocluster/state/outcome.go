package state

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// release reports the outcomes of entries, which have been saved.
func (a *activation) release(entries []*entry) {
	for _, e := range entries {
		for i := range e.results {
			r := &e.results[i]
			if r.request == nil {
				r.send()
				continue
			}
			a.mu.Lock()
			r.request.Saved()
			r.request.posted.noteSaved(&e.changes)
			r.request.unsaved--
			a.concludeAndUnlock(r)
		}
		a.recycle(e)
	}
}

// abort reports that the save of entries failed with err.
func (a *activation) abort(entries []*entry, err error) {
	failure := commit.MaybeWritten
	if errors.Is(err, ErrRefused) {
		failure = commit.Refused
	} else if errors.Is(err, actor.ErrNotDelivered) {
		failure = commit.NotWritten
	}
	for _, e := range entries {
		for i := range e.results {
			r := &e.results[i]
			if r.request == nil {
				if own := e.results[0].request; r.answers != own && r.caller().IsFuture() {
					_ = e.ctx.System().TrySend(r.caller(), errVoid()) // fails if the caller is gone
				}
				continue
			}
			failure, cause := failure, err
			if i > 0 && failure == commit.Refused { // the step that answered it was refused, not its own
				failure, cause = commit.MaybeWritten, errEarlierSave
			}
			a.mu.Lock()
			if outcome := r.request.NotSaved(r.outcome, failure); outcome != r.outcome {
				r.outcome, r.cause = outcome, cause
			}
			r.request.unsaved--
			a.concludeAndUnlock(r)
		}
	}
}

// concludeAndUnlock carries out the outcome of r. The caller must hold a.mu.
func (a *activation) concludeAndUnlock(r *result) {
	q := r.request
	switch r.outcome {
	case commit.Wait, commit.Log:
		if q.arrival == commit.Request && q.Traceless() && !q.working() { // any answer can go straight to the caller
			a.requests.remove(q)
		}
		a.mu.Unlock()
		if r.outcome == commit.Log {
			a.logLoss(q, r.cause)
		}
		return
	case commit.Relay:
		a.expectAnswer(r)
		a.mu.Unlock()
		r.send()
		return
	default:
	}
	reply := r.replyToSender()
	repeats := a.requests.finish(q, reply)
	if _, failed := reply.(error); q.call != nil && !failed {
		q.call.nested.answered.Store(true)
	}
	if q.posted != nil {
		a.batch.handled = append(a.batch.handled, *r)
	} else if r.outcome == commit.Done || r.outcome == commit.Drop {
		a.requests.completed.add(q.ctx.Message().(*statepb.Reminder))
	}
	replied := q.replied
	a.mu.Unlock()
	if !replied {
		a.tell(r, reply, len(repeats) > 0)
	}
	for _, ctx := range repeats {
		ctx.System().Send(ctx.Sender(), reply)
	}
}

// expectAnswer makes the answer to the request that r forwards come back through the activation, if
// there is anything to check or store. The caller must hold a.mu.
func (a *activation) expectAnswer(r *result) {
	q := r.request
	if q.key == "" {
		if a.requests.remove(q); q.Traceless() && !q.working() || !q.sender.IsFuture() {
			return
		}
		r.Sender = a.standIn(q).Sender()
	}
	if q.call != nil {
		r.Meta = q.call.forwarded(r.Meta, a.client.id)
	}
	if deadline, ok := q.ctx.Deadline(); ok && q.expiry == nil {
		standIn := actor.FutureOf(r.Sender)
		q.expiry = time.AfterFunc(time.Until(deadline)+generatedGrace, func() { standIn.Complete(noReply(0)) })
	}
}

// replyToSender returns the reply that reports the outcome of r.
func (r *result) replyToSender() any {
	switch r.outcome {
	case commit.Send, commit.SendAsError:
		return r.reply(r.outcome)
	case commit.Refuse: // a retry would fail too, so send it as the actor's own error
		return &actor.ReplyError{Err: refusal{r.cause}}
	case commit.NotDelivered:
		return &actor.RejectedError{Reason: r.cause}
	case commit.Done, commit.Drop:
		return &statepb.Done{}
	case commit.Retry: // the scheduler must back off, even after a rejection
		return &actor.ReplyError{Err: r.cause}
	default:
		return uncertain(r.cause)
	}
}

// tell sends reply to the sender of the request of r.
func (a *activation) tell(r *result, reply any, repeated bool) {
	q := r.request
	a.client.timing.failed(r)
	switch system := q.ctx.System(); {
	case q.posted != nil, q.arrival == commit.OneWay:
	case q.arrival == commit.Reminder:
		if r.outcome == commit.Drop {
			system.Logger().Warn("state: reminder failed with a final error and will not be retried", "identity", a.client.id.String(),
				"name", label(q.ctx.Message().(*statepb.Reminder).GetName()), "error", r.cause)
		}
		if !repeated { // otherwise the first attempt has timed out
			system.Send(q.ctx.Sender(), reply)
		}
	case r.outcome == commit.Send, r.outcome == commit.SendAsError:
		r.respond(q.ctx, reply)
	default:
		system.Send(q.ctx.Sender(), reply) // it reveals no state, so no guard has to admit it
	}
}

// logLoss logs that a step of r was not saved.
func (a *activation) logLoss(r *request, err error) {
	if _, starting := r.ctx.Message().(*actor.Started); !starting { // a failed start is reported to the waiting callers
		r.ctx.Logger().Warn("state: failed to save changes; they may be lost", "identity", a.client.id.String(),
			"message", fmt.Sprintf("%T", r.ctx.Message()), "error", cmp.Or(err, errEarlierSave))
	}
}

// uncertain returns the reply to a request whose handler ran, but whose save failed with err.
func uncertain(err error) error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: the handler ran, but saving failed: %w", actor.ErrUnknownOutcome, &saveError{err})}
}

// errVoid returns the reply that replaces one from a step whose changes were not saved.
func errVoid() error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: the handler that answered the request failed", actor.ErrUnknownOutcome)}
}

// A saveError wraps an error from saving a handler's changes and hides that it is an
// actor.ErrNotDelivered. That is true of the write, but not of the caller's request.
type saveError struct{ err error }

func (e *saveError) Error() string {
	return strings.ReplaceAll(e.err.Error(), actor.ErrNotDelivered.Error()+": ", "")
}

func (e *saveError) Is(target error) bool {
	return target != actor.ErrNotDelivered && errors.Is(e.err, target)
}

func (e *saveError) As(target any) bool { return errors.As(e.err, target) }

// A refusal is like a saveError inside an actor.ReplyError, which does the hiding. It exposes its
// cause, so that ErrRefused also matches on another node.
type refusal struct{ err error }

func (r refusal) Error() string { return (&saveError{r.err}).Error() }

func (r refusal) Unwrap() error { return r.err }
