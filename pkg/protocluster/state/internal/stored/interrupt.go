package stored

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
)

// The library cancels the context of a running call when the member's lease lapses, when the activation is stopped, and through
// outbox.Attempt.Interrupt. That is never the call's failure, so package commit has the call run again in three cases:
//
//   - The work of grain.Await returns an error after the cancellation. Its continuation is skipped; see runner.afterWork.
//   - The attempt at a posted call was interrupted. Its handler is skipped, or its step is discarded whatever it returns.
//   - A posted call or a reminder answers with an error after the cancellation; see sealing.excuseError.

// interrupted reports whether the library has given up on the message of s, so that nothing more of it may be saved.
func (s *step) interrupted() bool { return s.skipped || s.posted != nil && s.posted.Interrupted() }

// excuseError makes the error of a posted call or a reminder commit.Transient if the library has canceled its context. A final
// error stands if the call has changes that are kept, because another run would repeat them.
func (x *sealing) excuseError() {
	s := x.step
	keepsChanges := !s.Traceless() || x.facts.Changed && !s.Undoable()
	stands := x.facts.Answer == commit.Final && keepsChanges
	if s.arrival.Durable() && x.facts.Answer.Failure() && !stands && dedupe.Interrupted(s.ctx) {
		x.facts.Answer = commit.Transient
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
		"method", s.ctx.Method(), "id", s.ctx.Header(grains.MessageID), "cause", context.Cause(s.ctx))
}
