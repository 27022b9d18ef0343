package stored

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
)

// The library cancels the context of a running call when the member's lease lapses, when the activation is stopped, and when an
// operator drops the call. That is never the call's failure, so package commit has the call run again in three cases:
//
//   - The work of grain.Await returns an error after the cancellation. Its continuation is skipped; see runner.afterWork.
//   - The attempt at a posted call was interrupted. Its handler is skipped, or its step is discarded whatever it returns.
//   - A posted call, a reminder or the continuation of grain.Await answers with an error after the cancellation; see
//     sealing.retryIfCanceled.
//
// A call that is stranded by a shutdown of all hosts is treated as if its context had been canceled.

var errStranded = errors.New("state: the call needs a kind that has no host")

// interrupted reports whether the library has given up on the message of s, so that nothing more of it may be saved.
func (s *step) interrupted() bool { return s.skipped || s.posted != nil && s.posted.Interrupted() }

// interruption returns why s has been interrupted.
func (s *step) interruption() error { return cmp.Or(context.Cause(s.ctx), errStranded) }

// retryIfCanceled makes a call run again if it answers with an error after the library has canceled its context. If the call has
// changes that are kept, a final error or that of a request stands, because another run would repeat them.
func (x *sealing) retryIfCanceled() {
	s := x.step
	if retried := s.arrival.Durable() || s.retried; !retried || !x.facts.Answer.Failure() {
		return
	}
	if !dedupe.Interrupted(s.ctx) && !s.stranded() {
		return
	}

	keepsChanges := !s.Traceless() || x.facts.Changed && !s.Undoable()
	switch {
	case s.arrival.Durable():
		if stands := x.facts.Answer == commit.Final && keepsChanges; !stands {
			x.facts.Answer = commit.Transient
		}
	case x.facts.End == commit.Returned && !keepsChanges:
		x.facts.Interrupted = true
	}
}

// errInterrupted returns the reply to a request or reminder that was interrupted, which makes the cluster retry it.
func errInterrupted() error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: the call was interrupted before it had finished", actor.ErrUnknownOutcome)}
}

// logInterruption warns that s has ended an interrupted call. No failure is counted, so only this reveals a call that keeps being
// interrupted.
func (i *instance) logInterruption(s *step) {
	s.ctx.Logger().Warn("state: interrupted a call, which does not count as a failure", "identity", i.client.ID().String(),
		"method", s.ctx.Method(), "id", s.ctx.Header(grains.MessageID), "cause", s.interruption())
}
