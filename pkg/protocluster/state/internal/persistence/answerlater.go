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

// awaitAnswer is called when the handler of step has returned. If the call would otherwise be done without the answer that it has
// promised, awaitAnswer registers the continuation that waits for that answer.
func (rn *runner) awaitAnswer(step *step) {
	if !step.answersLater {
		return // no answer was promised, or it has been given
	}
	if step.answerArrived != nil {
		return // the continuation has been registered before
	}
	if step.pendingContinuations > 0 || step.calledStash {
		return // the call has more steps, after which awaitAnswer is called again
	}
	if step.invalidErr != nil || step.interrupted() {
		return // this step fails, so the call doesn't count as done
	}
	if !step.Unanswered() || rn.replier.hasAnswer(step) {
		return // an earlier step has failed, or this one has answered
	}

	// The wait has no timeout. It ends when the answer arrives, or when the library cancels the call.
	msg := step.trackedMessage
	answered := step.ctx.System().NewFuture(0)
	msg.answerArrived = answered
	stopWatchingContext := context.AfterFunc(step.ctx, func() { answered.Complete(false) })

	// A method that forgets to answer would wait forever, so warn about a long wait.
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

		// If the answer is still missing, the call was canceled. A skipped continuation makes it count as interrupted, so it runs again.
		answerMissing := msg.answersLater
		rn.currentStep().continuationSkipped = answerMissing
	})
}

// markAnswered records that m has been answered, which ends any wait of awaitAnswer.
func (m *trackedMessage) markAnswered() {
	m.answersLater = false
	if m.answerArrived != nil {
		m.answerArrived.Complete(true)
	}
}
