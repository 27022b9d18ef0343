package state

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// A handlerRun is one call of the handler by the incoming filters. The filters are part of the step, and
// can hide a failure from it, so a run that fails is undone before they see its error.
type handlerRun struct {
	message any
	start   savepoint
	log     undo.Log
	outputs int  // number of the step's outputs that precede the run
	undone  bool // its changes are discarded, and so are those of its continuations
}

var errNotUndone = errors.New("an incoming filter hid a failure whose changes cannot be undone; have the filter return the handler's error")

// SkipReply implements grains.Steps.
func (k *keeper) SkipReply(ctx context.Context) {
	if a := of(ctx); a != nil && a.current != nil {
		a.current.filtered = true
	}
}

// RunHandler implements grains.Steps.
func (k *keeper) RunHandler(ctx context.Context, message any, handle func() (ok bool)) {
	a := of(ctx)
	if a == nil || a.current == nil || !a.current.canUndo() {
		handle()
		return
	}
	s := a.current
	if s.lastRun != nil {
		if equalMessages(s.lastRun.message, message) { // a retry replaces the earlier run
			a.undoRun(s)
		}
		s.readOnly = false // the earlier run may have called ReadOnly
	}
	a.runUndoably(s, message, handle)
}

func equalMessages(x, y any) bool {
	m, isProto := x.(proto.Message)
	if other, ok := y.(proto.Message); ok && isProto {
		return proto.Equal(m, other)
	}
	return reflect.DeepEqual(x, y)
}

// runUndoably calls handle as a run within s, and undoes it unless it returns true.
func (a *activation) runUndoably(s *step, message any, handle func() (ok bool)) {
	run := &handlerRun{message: message}
	s.lastRun = run
	s.inRun = true
	a.beginRun(s)
	ok := false
	defer func() { // a filter may recover from a panic
		if s.lastRun != run {
			return // the filter did not wait for the handler, and the step has ended
		}
		s.inRun = false
		if !ok {
			a.undoRun(s)
		}
	}()
	ok = handle()
}

// beginRun sets the moment to which undoRun returns.
func (a *activation) beginRun(s *step) {
	run := s.lastRun
	a.state.markModified(&run.start, &run.log)
	a.state.runStart = &run.start
	a.mu.Lock()
	defer a.mu.Unlock()
	run.outputs = len(s.outputs)
}

// undoRun discards the changes of the latest run within s, and the outputs that could reveal them.
func (a *activation) undoRun(s *step) {
	run := s.lastRun
	if run.undone || !s.canUndo() {
		return
	}
	run.undone = true
	e, err := a.state.encode()
	changed := err != nil || a.state.changedSince(&run.start, e)
	if changed && !a.discard(s, &run.start) {
		s.notUndone = true
	}
	if changed && a.gate != nil {
		a.gate.EndStep(false)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	others := slices.DeleteFunc(s.outputs[run.outputs:], func(o output) bool { return o.answers == s.request })
	for i := range others {
		others[i].void = changed
	}
	s.outputs = s.outputs[:run.outputs+len(others)]
}

// continuationOf returns a function that calls then, and discards its changes if run has been undone. It still
// calls then, which may have to release something.
func (a *activation) continuationOf(run *handlerRun, then actor.Continuation) actor.Continuation {
	return func(value any, err error) {
		if !run.undone {
			then(value, err)
			return
		}
		a.runUndoably(a.current, nil, func() bool {
			then(value, err)
			return false
		})
	}
}
