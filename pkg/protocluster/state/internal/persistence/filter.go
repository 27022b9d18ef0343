package persistence

import (
	"context"
	"errors"
	"reflect"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// A handlerRun is one call of the handler by the incoming filters, which are the application's middleware.
//
// The filters and the handler together are one step, and the error that the outermost filter returns decides whether the step is saved.
// Suppose that a handler debits an account and then fails, and that a filter retries it. The step would succeed, and save both debits. Each
// run therefore has a savepoint of its own, and a run that fails is undone before the filters see its error.
type handlerRun struct {
	message   any // what the filters have passed to the handler
	savepoint savepoint
	undoLog   undo.Log // the memory behind savepoint.undoLog

	// These count the answers, publications and one-way messages that the step had sent before the run. Any further ones are the run's own.
	answersBefore   int
	publishedBefore int
	sendsBefore     int

	awaitCalls int  // how often the run has called grain.Await
	undone     bool // the run's changes are discarded, and so are those of its continuations
}

var errNotUndone = errors.New("an incoming filter hid a failure whose changes cannot be undone; have the filter return the handler's error")

// RunHandler is called each time the filters reach the handler. It calls handle, which runs the handler on message, and undoes that run
// unless handle returns true. It implements grains.Persistence.
func (k *Kind) RunHandler(ctx context.Context, message any, handle func() (ok bool)) {
	step := currentStep(ctx)
	if step == nil || !step.canUndo() { // an error would not discard the changes even without filters
		handle()
		return
	}

	rn := &activationOf(ctx).runner
	if step.lastHandlerRun != nil { // the filters have called the handler before
		// A run with the same message is a retry, which replaces the earlier run even if that has succeeded.
		if equalMessages(step.lastHandlerRun.message, message) {
			rn.undoRun(step)
		}

		// The earlier run may have called state.ReadOnly, which doesn't apply to this one. Go by the method's own declaration again.
		k.declareReadOnly(step)
	}
	rn.runUndoably(step, message, handle)
}

func equalMessages(x, y any) bool {
	protoX, xIsProto := x.(proto.Message)
	protoY, yIsProto := y.(proto.Message)
	if xIsProto && yIsProto {
		return proto.Equal(protoX, protoY)
	}
	return reflect.DeepEqual(x, y)
}

// runUndoably calls handle as a new run within step, and undoes that run unless handle returns true.
func (rn *runner) runUndoably(step *step, message any, handle func() (ok bool)) {
	run := &handlerRun{message: message}
	step.lastHandlerRun = run
	step.inHandlerRun = true
	rn.beginRun(step)

	succeeded := false
	defer func() { // deferred, because the handler may panic, and a filter may recover from that
		if step.lastHandlerRun != run {
			return // the filter did not wait for the handler, and the step has ended
		}
		step.inHandlerRun = false
		if !succeeded {
			rn.undoRun(step)
		}
	}()
	succeeded = handle()
}

// beginRun sets the savepoint of the latest run within step to the present.
func (rn *runner) beginRun(step *step) {
	run := step.lastHandlerRun
	rn.workingCopy.setSavepointAfterChanges(&run.savepoint, &run.undoLog) // a filter or an earlier run may have changed the state
	rn.workingCopy.runStart = &run.savepoint
	run.answersBefore, run.publishedBefore = rn.replier.countOutputs(step)
	run.sendsBefore = rn.replier.countSends(step)
}

// undoRun discards the changes of the latest run within step, and whatever the run has sent that could reveal them.
func (rn *runner) undoRun(step *step) {
	run := step.lastHandlerRun
	if run.undone || !step.canUndo() {
		return
	}
	run.undone = true

	// The continuations of the run's grain.Await will be skipped, and its one-way messages are never sent.
	step.calledAwait = false
	rn.replier.countContinuations(step.trackedMessage, -run.awaitCalls)
	rn.replier.dropSendsAfter(step, run.sendsBefore)

	// Its publications and the messages of its streams are dropped only if there are changes that they could reveal.
	changed := rn.workingCopy.differsFrom(&run.savepoint)
	if changed {
		restored := rn.discard(step, &run.savepoint)
		if !restored {
			step.undoFailed = true // if the filter now returns no error, the step fails with errNotUndone
		}
		rn.replier.takePublished(step, run.publishedBefore) // ignoring the result drops them
		if rn.outputGate != nil {
			const keep = false
			rn.outputGate.EndStep(keep)
		}
	}

	// Its answers to the step's own message are dropped. If it has made changes, any other callers that it has answered get errors.
	rn.replier.retractAnswers(step, run.answersBefore, changed)
}

// discardIfRunUndone wraps then, a continuation that run has registered without grain.Await. If run has been undone, such a continuation
// is still called, because it may have to release something, but its changes are discarded.
func (rn *runner) discardIfRunUndone(run *handlerRun, then grains.Continuation) grains.Continuation {
	return func(value any, err error) {
		if !run.undone {
			then(value, err)
			return
		}
		rn.runUndoably(rn.currentStep(), nil, func() (ok bool) {
			then(value, err)
			return false // undoes the continuation's changes
		})
	}
}

// SkipReply records that a filter has rejected the request of ctx before its handler ran. That error is not stored under the caller's
// idempotency key, so a repeat can still succeed. It implements grains.Persistence.
func (*Kind) SkipReply(ctx context.Context) {
	if step := currentStep(ctx); step != nil {
		step.rejectedByFilter = true
	}
}
