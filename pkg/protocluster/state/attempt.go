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
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/sweep"
)

// This file decides what becomes of a posted message after an attempt at it.

// settle acts on the outcomes of attempts. If the activation is ending, as it is after a panic, the next
// one takes over.
func (in *inbox) settle(handled []result, ending bool) {
	ctx := in.home
	for _, r := range handled {
		switch p := r.request.posted; {
		case r.outcome == commit.Done, r.outcome == commit.Redeliver:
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
		case in.postpone(ctx, failAttempt(ctx.Logger(), p.Message, r.cause)) != nil:
			return // the sweep will nudge the actor again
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

// failAttempt logs a failed attempt at m, and returns m scheduled for another attempt, or parked.
func failAttempt(log *slog.Logger, m Message, cause error) Message {
	m.Attempts++
	m.Error = storableText(cause)
	m.Wake = time.Now().Add(backoff.Delay(m.Attempts, minRetryDelay, maxRetryDelay)).Truncate(time.Millisecond)
	log = log.With("id", m.ID, "from", m.From.String(), "to", m.To.String(), "attempts", m.Attempts, "error", cause)
	if m.Attempts >= maxAttempts {
		m.Wake = time.Time{}
		log.Error("state: parked a posted message that keeps failing; fix the cause, then retry or drop the message")
	} else {
		log.Warn("state: posted message failed and will be retried")
	}
	return m
}

// awaitIndex is like failAttempt, but never parks m. The backoff grows with its age instead of its attempts.
func awaitIndex(log *slog.Logger, m Message, cause error) Message {
	m.Attempts, m.Error = max(m.Attempts, 1), storableText(cause) // only a failed message holds back others; see hold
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
