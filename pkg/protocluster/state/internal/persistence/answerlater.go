package persistence

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file keeps a posted or scheduled call open after its method has returned grain.ErrLater, which promises an answer later.
//
// No caller waits for such a call, so it would normally count as done when its last step ends. An error that came afterward could then no
// longer make it run again. The call therefore gets one more continuation, which waits for the answer. The rest of the activation treats
// that wait like any other unfinished work.

// AnswerLater records that the method of ctx has returned without an answer. It implements grains.Persistence.
func (*Kind) AnswerLater(ctx context.Context) {
	// A method that has called grain.Await needs no further continuation, because the one of Await gives the answer.
	step := currentStep(ctx)
	if step != nil && step.arrival.IsPostedOrReminder() && !step.calledAwait {
		step.answersLater = true
	}
}

// awaitAnswer is called when the handler of step has returned. It registers the continuation if the call would otherwise be done without
// the answer that it has promised.
func (rn *runner) awaitAnswer(step *step) {
	if !step.answersLater || step.answerArrived != nil {
		return
	}
	hasMoreSteps := step.pendingContinuations > 0 || step.calledStash // the check is repeated after those
	hasFailed := step.invalidErr != nil || step.interrupted() || !step.Unanswered()
	if hasMoreSteps || hasFailed || rn.replier.hasAnswer(step) {
		return
	}

	// The wait ends when the answer arrives, or when the library cancels the call.
	msg := step.trackedMessage
	answered := step.ctx.System().NewFuture(0)
	msg.answerArrived = answered
	stopWatchingContext := context.AfterFunc(step.ctx, func() { answered.Complete(false) })

	warning := time.AfterFunc(time.Minute, func() {
		if !answered.Completed() {
			ctx := msg.arrivalCtx
			ctx.Logger().Warn("state: a posted call has had no answer for a minute; after grain.ErrLater, call Respond on success too",
				"identity", rn.client.ID().String(), "method", ctx.Method(), "id", ctx.Header(grains.MessageID))
		}
	})

	step.ctx.ReenterAfter(answered, func(any, error) {
		stopWatchingContext()
		warning.Stop()
		// If the answer is still missing, the call was canceled. It then counts as interrupted, and runs again.
		rn.currentStep().continuationSkipped = msg.answersLater
	})
}

// markAnswered records that m has been answered, which ends any wait of awaitAnswer.
func (m *trackedMessage) markAnswered() {
	m.answersLater = false
	if m.answerArrived != nil {
		m.answerArrived.Complete(true)
	}
}
