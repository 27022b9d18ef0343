package outbox

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// This file acts on the outcome of each attempt, once its changes have been saved or undone. A message that has failed is postponed
// for a retry, or parked.

// A Result is how an attempt has ended.
type Result struct {
	Attempt  *Attempt
	Outcome  commit.Outcome
	Cause    error // why it failed, if it did
	Panicked bool
}

// ApplyOutcomes acts on the outcomes of attempts, for example by postponing the messages that have failed. If a failure ends the
// activation, as a panic does, ApplyOutcomes notifies the identity, so that the next activation handles the rest of the inbox.
func (in *Inbox) ApplyOutcomes(handled []Result, activationEnds bool) {
	var interrupted []*Attempt
	storeOK := true
	for _, r := range handled {
		if r.Outcome == commit.RetryUncounted {
			interrupted = append(interrupted, r.Attempt)
		} else if storeOK { // once a write has failed, the other rows stay as they are, and their messages are delivered again
			storeOK = in.applyOutcome(r)
			r.Attempt.offerAnswer.StillQueued = !storeOK
		}
	}
	in.endedAttempts += len(handled)
	in.restoreRows(interrupted)
	for _, r := range handled {
		in.endAttempt(r.Attempt)
	}
	if !storeOK {
		return // the sweep will notify the actor again
	}

	endsActivation := func(r Result) bool {
		failed := r.Cause != nil && r.Outcome != commit.RetryUncounted
		return failed && (activationEnds || r.Panicked)
	}
	if slices.ContainsFunc(handled, endsActivation) {
		aboutAllSenders := newNotification()
		notifyAndRepeatIfLost(in.client.Node(), in.client.ID(), aboutAllSenders)
	}
}

// applyOutcome acts on the outcome of one attempt. It returns false if the store has failed to record that the message must wait.
func (in *Inbox) applyOutcome(r Result) bool {
	ctx := in.actorCtx
	p := r.Attempt
	switch {
	case r.Outcome == commit.Done:
		in.observeOutcome(p, inspect.Outcomes{Succeeded: 1})
		if p.permit != nil {
			p.permit.NoteSuccess()
		}
		in.kind.retries.budget(p.Method).recordSuccess(p.failingFor > 0)
	case r.Outcome == commit.Drop, p.erased:
		ctx.Logger().Warn("state: deleted a posted message that failed with a final error, or after it was erased",
			"id", p.ID, "from", p.From.String(), "to", p.To.String(), "error", r.Cause)
	case r.Outcome == commit.Park, p.placeholderSaved: // it has saved some changes, which a retry would repeat
		_ = in.postpone(ctx, parkUnfinished(ctx.Logger(), p.currentRow(), r.Cause, in.client.Now())) // on error, the next read parks it
	case IsPlaceholder(&p.Message): // an operator has retried such a message, and it has failed again
		_ = in.postpone(ctx, parkUnfinished(ctx.Logger(), p.Message, r.Cause, in.client.Now())) // on error, it is attempted again
	case p.withdrawn: // its schedule was canceled, so it has no row to postpone
	case errors.Is(r.Cause, driver.ErrIndexNotReady):
		ctx.Logger().Info("state: posted message is waiting for an index",
			"id", p.ID, "from", p.From.String(), "to", p.To.String(), "error", r.Cause)
		waiting := p.call.AwaitIndex(storableText(r.Cause), in.client.Now())
		return in.postpone(ctx, applyRow(p.Message, waiting).Message) == nil
	default:
		in.observeOutcome(p, inspect.Outcomes{Failed: 1})
		inspect.Of(in.client.Node()).OutboxFailing.Observe(p.To.Kind, p.failingFor)
		return in.postpone(ctx, failAttempt(ctx.Logger(), p, in.retryPolicy(p), r.Cause, in.client.Now())) == nil
	}
	return true
}

// observeOutcome records the outcome of p for monitoring, if its method has a limit.
func (in *Inbox) observeOutcome(p *Attempt, outcome inspect.Outcomes) {
	if p.permit != nil {
		inspect.Of(in.client.Node()).Attempts.Add(inspect.KindMethod{Kind: p.To.Kind, Method: p.Method}, outcome)
	}
}

// failAttempt logs a failed attempt at p, and returns its message scheduled for another attempt, or parked.
func failAttempt(log *slog.Logger, p *Attempt, policy callstatus.Policy, cause error, now time.Time) driver.Message {
	fault := callstatus.Fault{Cause: storableText(cause), FailingFor: p.failingFor}
	if asked, ok := errors.AsType[*delayError](cause); ok {
		fault.RetryAfter = asked.delay
	}
	r := p.call.Fail(fault, policy, now)
	logArgs := []any{"id", p.ID, "from", p.From.String(), "to", p.To.String(), "method", p.Method, "attempts", r.Attempts, "error", cause}
	if callOf(r, now).Status == callstatus.Parked {
		log.Error("state: parked a posted message that keeps failing; fix the cause, then retry or drop the message", logArgs...)
	} else {
		log.Warn("state: posted message failed and will be retried", logArgs...)
	}
	return applyRow(p.Message, r).Message
}

// parkUnfinished logs that the message with the placeholder m cannot be finished, and returns m parked.
func parkUnfinished(log *slog.Logger, m driver.Message, cause error, now time.Time) driver.Message {
	log.Error("state: parked a posted message that saved changes and then failed, because another run could repeat them; "+
		"retry or drop the message, and have its handler change the state only in its last step",
		"id", m.ID, "from", m.From.String(), "to", m.To.String(), "error", cause)
	parked := callOf(rowOf(&m), now).Abandon(storableText(cause))
	return applyRow(m, parked).Message
}

// storableText returns the first 1,000 characters of err, without the bytes that a database rejects in text.
func storableText(err error) string {
	return strings.ReplaceAll(strings.ToValidUTF8(fmt.Sprintf("%.1000v", err), "?"), "\x00", "?")
}
