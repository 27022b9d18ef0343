package persistence

import (
	"context"
	"errors"
	"reflect"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// This file undoes failed runs of a handler under incoming filters, which are the application's middleware. All the runs belong to one
// step, whose changes are saved together. A run's answers are its replies and forwarded requests.

// A handlerRun is one call of the handler by the incoming filters. A filter can retry the handler or hide its error, and the
// step would then save the failed run's changes. A run that fails is therefore undone before the filters see its error.
type handlerRun struct {
	message         any
	savepoint       savepoint
	undoLog         undo.Log
	answersBefore   int  // number of the step's answers that precede the run
	publishedBefore int  // number of the step's publications that precede the run
	sendsBefore     int  // number of the step's one-way messages that precede the run
	awaitCalls      int  // number of the run's calls of grain.Await
	undone          bool // its changes are discarded, and so are those of its continuations
}

var errNotUndone = errors.New("an incoming filter hid a failure whose changes cannot be undone; have the filter return the handler's error")

// SkipReply implements grains.Persistence.
func (k *Kind) SkipReply(ctx context.Context) {
	if s := currentStep(ctx); s != nil {
		s.rejectedByFilter = true
	}
}

// RunHandler implements grains.Persistence.
func (k *Kind) RunHandler(ctx context.Context, message any, handle func() (ok bool)) {
	s := currentStep(ctx)
	if s == nil || !s.canUndo() {
		handle()
		return
	}
	rn := &activationOf(ctx).runner
	if s.lastHandlerRun != nil {
		if equalMessages(s.lastHandlerRun.message, message) { // a retry replaces the earlier run
			rn.undoRun(s)
		}
		k.declareReadOnly(s) // the earlier run may have called ReadOnly
	}
	rn.runUndoably(s, message, handle)
}

func equalMessages(x, y any) bool {
	m, isProto := x.(proto.Message)
	if other, ok := y.(proto.Message); ok && isProto {
		return proto.Equal(m, other)
	}
	return reflect.DeepEqual(x, y)
}

// runUndoably calls handle as a run within s, and undoes it unless it returns true.
func (rn *runner) runUndoably(s *step, message any, handle func() (ok bool)) {
	run := &handlerRun{message: message}
	s.lastHandlerRun = run
	s.inHandlerRun = true
	rn.beginRun(s)
	ok := false
	defer func() { // a filter may recover from a panic
		if s.lastHandlerRun != run {
			return // the filter did not wait for the handler, and the step has ended
		}
		s.inHandlerRun = false
		if !ok {
			rn.undoRun(s)
		}
	}()
	ok = handle()
}

// beginRun sets the savepoint to which undoRun rolls back.
func (rn *runner) beginRun(s *step) {
	run := s.lastHandlerRun
	rn.workingCopy.setSavepointAfterChanges(&run.savepoint, &run.undoLog)
	rn.workingCopy.runStart = &run.savepoint
	run.answersBefore, run.publishedBefore = rn.replier.countOutputs(s)
	run.sendsBefore = rn.replier.countSends(s)
}

// undoRun discards the changes of the latest run within s, and the answers that could reveal them.
func (rn *runner) undoRun(s *step) {
	run := s.lastHandlerRun
	if run.undone || !s.canUndo() {
		return
	}

	run.undone = true
	s.calledAwait = false
	rn.replier.dropContinuations(s.trackedMessage, run.awaitCalls)
	rn.replier.dropSendsAfter(s, run.sendsBefore)
	changed := rn.workingCopy.differsFrom(&run.savepoint)
	if changed && !rn.discard(s, &run.savepoint) {
		s.undoFailed = true
	}
	if changed {
		rn.replier.takePublished(s, run.publishedBefore)
	}
	if changed && rn.outputGate != nil {
		rn.outputGate.EndStep(false)
	}
	rn.replier.retractAnswers(s, run.answersBefore, changed)
}

// discardIfRunUndone returns a function that calls then, and discards its changes if run has been undone. It still
// calls then, which may have to release something.
func (rn *runner) discardIfRunUndone(run *handlerRun, then grains.Continuation) grains.Continuation {
	return func(value any, err error) {
		if !run.undone {
			then(value, err)
			return
		}
		rn.runUndoably(rn.currentStep(), nil, func() bool {
			then(value, err)
			return false
		})
	}
}
