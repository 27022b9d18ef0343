package state

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/crashes"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/sweep"
)

// This file decides when a posted message is attempted, and what becomes of it afterward.

// failure returns the record of the failures of m since it was posted, or since an operator retried it.
func (m *Message) failure() inspect.Failure {
	if m.Attempts == 0 {
		return inspect.Failure{}
	}
	return inspect.ParseFailure(m.Error)
}

// likeReminder reports whether m is retried as a reminder is: without limit, and whatever the kind's policy. That is how the
// scheduled calls of a kind without an edition behave.
func (k *keeper) likeReminder(m *Message) bool { return k.edition == 0 && m.scheduled() }

// beginAttempt reports whether p may be attempted now. If not, it has postponed p, or the sweep will nudge the actor again.
func (in *inbox) beginAttempt(p *posted) bool {
	if since := p.failure().Since; !since.IsZero() && !in.likeReminder(&p.Message) {
		p.failingFor = max(time.Since(since), 0)
	}
	if in.work == nil {
		return in.spendBudget(p)
	}
	paused, err := in.client.paused(in.home, p.Method)
	if err == nil && !p.hasTurn() {
		err = in.loadHold(p)
	}
	_, limited := in.limits[p.Method]
	needsBudget := p.held.Crashes == 0 && p.held.Queued.IsZero() // skipping an attempt would end its hold
	switch {
	case err != nil:
	case p.held.Crashes >= crashes.Limit:
		in.parkCrashing(p)
	case paused: // its retry period starts again, as after an operator's retry
		p.Error = inspect.Failure{Cause: inspect.ParseFailure(p.Error).Cause}.String()
		in.awaitTurn(p)
	case needsBudget && !in.spendBudget(p):
	case limited && !p.hasTurn():
		in.awaitTurn(p)
	default:
		return in.countAttempt(p)
	}
	return false
}

// spendBudget reports whether the retry budget allows an attempt at p. If not, it postpones p.
func (in *inbox) spendBudget(p *posted) bool {
	since := p.failure().Since
	if since.IsZero() || in.likeReminder(&p.Message) {
		return true
	}
	if budget := in.retries.budget(p.Method); budget == nil || budget.take(p.isYoung()) {
		return true
	}
	p.Wake = time.Now().Add(in.retries.policy(p.Method).delay(since)).Truncate(time.Millisecond)
	_ = in.postpone(in.home, p.Message) // otherwise the sweep nudges the actor again
	return false
}

// settle acts on the outcomes of attempts. If the activation is ending, as it is after a panic, the next
// one takes over.
func (in *inbox) settle(handled []result, ending bool) {
	var interrupted []*posted
	stored := true
	for _, r := range handled {
		if r.outcome == commit.Redeliver {
			interrupted = append(interrupted, r.request.posted)
		} else if stored {
			stored = in.settleOne(r)
		}
	}
	in.attempts += len(handled)
	in.uncount(interrupted)
	for _, r := range handled {
		in.endAttempt(r.request.posted)
	}
	if !stored {
		return // the sweep will nudge the actor again
	}
	if slices.ContainsFunc(handled, func(r result) bool {
		dropsQueue := ending || errors.Is(r.cause, errPanicked)
		return dropsQueue && r.cause != nil && r.outcome != commit.Redeliver
	}) {
		sweep.Nudge(in.client.node, in.client.id)
	}
}

// settleOne acts on the outcome of one attempt. It returns false if the store has failed to record that the message must wait.
func (in *inbox) settleOne(r result) bool {
	ctx, p := in.home, r.request.posted
	switch {
	case r.outcome == commit.Done:
		if budget := in.retries.budget(p.Method); budget != nil {
			budget.succeeded(p.failingFor > 0)
		}
	case r.outcome == commit.Drop, p.erased:
		ctx.Logger().Warn("state: deleted a posted message that failed with a final error, or after it was erased",
			"id", p.ID, "from", p.From.String(), "to", p.To.String(), "error", r.cause)
	case r.outcome == commit.Park, p.marked:
		_ = in.postpone(ctx, parkUnfinished(ctx.Logger(), p.stored(), r.cause)) // otherwise the next read parks it
	case p.isMark():
		_ = in.postpone(ctx, parkUnfinished(ctx.Logger(), p.Message, r.cause)) // otherwise the operator's retry continues
	case p.withdrawn:
	case in.likeReminder(&p.Message):
		return in.postpone(ctx, failLikeReminder(ctx.Logger(), p.Message, r.cause)) == nil
	case errors.Is(r.cause, ErrIndexNotReady):
		return in.postpone(ctx, awaitIndex(ctx.Logger(), p.Message, r.cause)) == nil
	default:
		inspect.Of(in.client.node).OutboxFailing.Observe(int64(p.failingFor))
		return in.postpone(ctx, failAttempt(ctx.Logger(), p, in.retries.policy(p.Method), r.cause)) == nil
	}
	return true
}

func (in *inbox) postpone(ctx actor.Context, m Message) error {
	return in.client.callIn(ctx, &in.client.queues.Writes, func(ctx context.Context) error { return in.client.effects.Postpone(ctx, m) })
}

// failAttempt logs a failed attempt at p, and returns its message scheduled for another attempt, or parked.
func failAttempt(log *slog.Logger, p *posted, policy RetryPolicy, cause error) Message {
	m, now := p.Message, time.Now().Truncate(time.Millisecond)
	f := inspect.Failure{Cause: storableText(cause), Since: m.failure().Since}
	if f.Since.IsZero() {
		f.Since = now
	}
	if m.Error == "" { // it has only been held
		m.Attempts = 0
	}
	m.Attempts++
	last, delay := m.Attempts >= maxAttempts, backoff.Delay(m.Attempts, minRetryDelay, maxRetryDelay)
	if policy.For > 0 {
		f.Until = f.Since.Add(policy.For)
		last, delay = p.failingFor >= policy.For, policy.delay(f.Since)
	}
	log = log.With("id", m.ID, "from", m.From.String(), "to", m.To.String(), "attempts", m.Attempts, "error", cause)
	if last {
		log.Error("state: parked a posted message that keeps failing; fix the cause, then retry or drop the message")
		m.Error = inspect.Failure{Cause: f.Cause}.String()
		m.Wake = time.Time{}
		return m
	}
	log.Warn("state: posted message failed and will be retried")
	if asked, ok := errors.AsType[*delayError](cause); ok {
		delay += asked.delay
	}
	m.Error = f.String()
	m.Wake = now.Add(delay).Truncate(time.Millisecond)
	return m
}

// failLikeReminder is like failAttempt, but never parks m, and ignores RetryAfter.
func failLikeReminder(log *slog.Logger, m Message, cause error) Message {
	log.Warn("state: reminder failed and will be retried", "identity", m.To.String(), "name", label(m.scheduleName()), "error", cause)
	m.Attempts++
	m.Error = inspect.Failure{Cause: storableText(cause)}.String()
	m.Wake = time.Now().Add(backoff.Delay(m.Attempts, minRetryDelay, maxRetryDelay)).Truncate(time.Millisecond)
	return m
}

// awaitIndex is like failAttempt, but never parks m. The backoff grows with its age instead of its attempts.
func awaitIndex(log *slog.Logger, m Message, cause error) Message {
	f := m.failure() // waiting neither starts nor resets its time
	f.Cause = storableText(cause)
	m.Error = f.String()
	m.Attempts = max(m.Attempts, 1) // only a failed message holds back others; see hold
	m.Wake = time.Now().Add(min(max(time.Since(m.Due)/2, minRetryDelay), maxRetryDelay)).Truncate(time.Millisecond)
	log.Info("state: posted message is waiting for an index", "id", m.ID, "from", m.From.String(), "to", m.To.String(), "error", cause)
	return m
}

// parkUnfinished logs that the message with the mark m cannot be finished, and returns m parked.
func parkUnfinished(log *slog.Logger, m Message, cause error) Message {
	log.Error("state: parked a posted message that saved changes and then failed, because another run could repeat them; "+
		"retry or drop the message, and have its handler change the state only in its last step",
		"id", m.ID, "from", m.From.String(), "to", m.To.String(), "error", cause)
	m.Attempts, m.Wake = m.Attempts+1, time.Time{}
	m.Error = storableText(fmt.Errorf("some changes are saved, and a retry runs the handler from the start: %w", cause))
	return m
}

func storableText(err error) string {
	return strings.ReplaceAll(strings.ToValidUTF8(fmt.Sprintf("%.1000v", err), "?"), "\x00", "?")
}

// A postedType is what a kind has seen of one type of posted message.
type postedType struct {
	handled atomic.Bool
	warned  logs.Throttle
}

// warnIfIgnored warns if no handler has ever reacted to a posted message of this type, as happens
// when the sender is of a newer release than the receiver.
func (in *inbox) warnIfIgnored(s *step, facts commit.Step) {
	p := s.posted
	seen, ok := in.postedTypes.Load(p.Payload.Type)
	if !ok {
		seen, _ = in.postedTypes.LoadOrStore(p.Payload.Type, new(postedType))
	}
	switch t := seen.(*postedType); {
	case t.handled.Load():
	case facts.Changed || facts.Answer != commit.None || facts.Pending || facts.End != commit.Returned || s.readOnly:
		t.handled.Store(true)
	case t.warned.Allow(time.Hour):
		s.ctx.Logger().Warn("state: a posted message was deleted although its handler neither changed anything nor responded; "+
			"respond to the messages that it handles, and with an error to those that it does not know",
			"type", p.Payload.Type, "id", p.ID, "from", p.From.String(), "to", p.To.String())
	}
}
