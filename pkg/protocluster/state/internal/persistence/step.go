package persistence

import (
	"cmp"
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// A step is one run of a handler or continuation, while it is running. The runner creates it, the functions that the handler calls record
// in it what they were asked to do, and a stepFinisher reads it once the handler has returned.
//
// A handler that calls state.Save has several steps in one run. They all use the same value, which gets a new savepoint after each save.
//
// Fields and methods that this file doesn't declare, such as noCallerWaits, are those of the embedded message.
type step struct {
	*trackedMessage // the message that the step belongs to, which may have further steps

	ctx       actor.Context // the handler's context
	savepoint savepoint     // the beginning of the step, to which a failure rolls back
	undoLog   undo.Log      // the savepoint's copy of the state, if it has one; the memory is reused by later steps

	// savesOnReturn is set if the step's changes are to be saved when the handler returns. That is the rule, except in a Manual kind, and
	// for a start that the handler has refused.
	savesOnReturn bool
	// followsUnsavedChanges is set if the step handles a posted message while a Manual kind has earlier changes that are unsaved. The step
	// is then not saved when it returns, and its failure causes no reload, which would lose those changes.
	followsUnsavedChanges bool
	// invalidErr is why the step's changes cannot be stored. Once it is set, the step fails, whatever its handler answers.
	invalidErr error

	readOnly     bool          // the step is a read
	readOnlyCode *readOnlyCode // the method or handler that has declared it a read; nil for a read of the library's own

	calledStash         bool // the handler has stashed the message
	calledAwait         bool // it has called grain.Await, so it must change nothing: the call may run again before its continuation
	continuationSkipped bool // the step is a continuation, and the library has canceled the work that it was waiting for

	// Incoming filters are the application's middleware. They may run the handler several times within one step, or not at all.
	rejectedByFilter bool        // a filter has rejected the message before the handler ran
	lastHandlerRun   *handlerRun // the filters' latest run of the handler, or nil
	inHandlerRun     bool        // lastHandlerRun has not returned
	undoFailed       bool        // a run has left changes that could not be undone

	scheduleReads *scheduleReads // schedules that the store has read ahead; nil until the step looks one up

	// These hold what the step has sent, which must wait for its save. They are guarded by replier.mu.
	answers        []heldAnswer
	published      []grains.Publication
	publishedBytes int        // the size of the publications, as counted toward maxPublishedBytes
	sends          *stepSends // the one-way messages; nil until there is one
}

// newStep returns a step of msg. It reuses one from the pool if it can.
func (k *Kind) newStep(ctx actor.Context, msg *trackedMessage) *step {
	s, _ := k.stepPool.Get().(*step)
	if s == nil {
		s = new(step)
	}
	s.trackedMessage = msg
	s.ctx = ctx
	return s
}

// recycleStep makes the working copy forget the savepoints of s, which has finished, and returns s to the pool with its buffers.
func (rn *runner) recycleStep(s *step) {
	rn.workingCopy.stepStart = nil
	rn.workingCopy.runStart = nil

	clear(s.answers)
	s.undoLog.Reset()
	*s = step{answers: s.answers[:0], undoLog: s.undoLog}
	rn.stepPool.Put(s)
}

// canUndo reports whether an error would discard the changes of s. That takes a copy of the state, and a message whose errors undo its
// changes, as they do in any kind that is not Manual.
func (s *step) canUndo() bool { return s.savepoint.undoLog != nil && s.UndoesOnError() }

// invalidate makes s fail with err when it ends, unless it is invalid already.
func (s *step) invalidate(err error) { s.invalidErr = cmp.Or(s.invalidErr, err) }

// endOnReturn returns how s has ended, once its handler has returned.
func (s *step) endOnReturn() commit.End {
	if s.calledStash {
		return commit.Stashed
	}
	return commit.Returned
}

// starting reports whether s handles *actor.Started. The step may be nil.
func (s *step) starting() bool { return s != nil && messageIs[*actor.Started](s.ctx) }

// readContext returns the context for a read from the store that the save of s depends on. If no caller could retry s, the read is
// retried until the store answers. The step may be nil.
func (s *step) readContext(ctx context.Context) context.Context {
	if s == nil || !s.noCallerWaits {
		return ctx
	}
	return storeclient.UntilAnswered(ctx)
}
