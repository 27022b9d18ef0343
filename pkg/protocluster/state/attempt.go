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

// beginAttempt reports whether p may be attempted now. If its retry budget is spent, it postpones p instead.
func (in *inbox) beginAttempt(p *posted) bool {
	since := p.failure().Since
	if since.IsZero() {
		return true
	}
	p.failingFor = max(time.Since(since), 0)
	if budget := in.retries.budget(&p.Message); budget == nil || budget.take() {
		return true
	}
	in.finishAttempt(p, commit.Retry)
	p.Wake = time.Now().Add(in.retries.policy(p.Method).delay(since)).Truncate(time.Millisecond)
	_ = in.postpone(in.home, p.Message) // otherwise the sweep nudges the actor again
	return false
}

// settle acts on the outcomes of attempts. If the activation is ending, as it is after a panic, the next
// one takes over.
func (in *inbox) settle(handled []result, ending bool) {
	ctx := in.home
	for _, r := range handled {
		switch p := r.request.posted; {
		case r.outcome == commit.Done:
			if budget := in.retries.budget(&p.Message); budget != nil {
				budget.succeeded()
			}
		case r.outcome == commit.Redeliver:
		case r.outcome == commit.Drop, p.erased:
			ctx.Logger().Warn("state: deleted a posted message that failed with a final error, or after it was erased",
				"id", p.ID, "from", p.From.String(), "to", p.To.String(), "error", r.cause)
		case r.outcome == commit.Park, p.marked:
			_ = in.postpone(ctx, parkUnfinished(ctx.Logger(), p.stored(), r.cause)) // otherwise the next read parks it
		case p.isMark():
			_ = in.postpone(ctx, parkUnfinished(ctx.Logger(), p.Message, r.cause)) // otherwise the operator's retry continues
		case errors.Is(r.cause, ErrIndexNotReady):
			if in.postpone(ctx, awaitIndex(ctx.Logger(), p.Message, r.cause)) != nil {
				return
			}
		default:
			inspect.Of(in.client.node).OutboxFailing.Observe(int64(p.failingFor))
			if in.postpone(ctx, failAttempt(ctx.Logger(), p, in.retries.policy(p.Method), r.cause)) != nil {
				return // the sweep will nudge the actor again
			}
		}
	}
	if slices.ContainsFunc(handled, func(r result) bool {
		dropsQueue := ending || errors.Is(r.cause, errPanicked)
		return dropsQueue && r.cause != nil && r.outcome != commit.Redeliver
	}) {
		sweep.Nudge(in.client.node, in.client.id)
	}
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
