package persistence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// This file checks that read-only handlers leave the state alone. A read is a step that is
// declared not to change the state. An audit encodes the state after a read anyway, and fails the read if the state has changed. Only a
// large state is spared some of the audits. The same goes for every handler of a journal, whose state only events may change, and for
// the values of a state.Map that earlier calls have used.

// A readOnlyCode is the code that has declared a read: a method that is marked NO_SIDE_EFFECTS, or all the handlers of a kind
// that call ReadOnly. The handlers of a journal count as one more.
type readOnlyCode struct {
	changeErr       error       // of a read that has changed the state
	hasChangedState atomic.Bool // that has happened in this process, so each of its reads is audited, and can be undone
}

var errChangedInReadOnly = errors.New("state: the state changed during or before a handler that calls state.ReadOnly; " +
	"remove that call from any handler that changes the state")

// ReadOnly implements state.ReadOnly.
func ReadOnly(ctx context.Context) {
	if s := currentStep(ctx); s != nil {
		s.readOnly = true
		s.readOnlyCode = cmp.Or(s.readOnlyCode, activationOf(ctx).readOnlyHandlers)
	}
}

// readOnlyMethods returns the methods of service that have no side effects. The service is
// nil for an untyped kind.
func readOnlyMethods(service protoreflect.ServiceDescriptor) map[string]*readOnlyCode {
	if service == nil {
		return nil
	}
	methods := make(map[string]*readOnlyCode)
	for i := range service.Methods().Len() {
		m := service.Methods().Get(i)
		if o, _ := m.Options().(*descriptorpb.MethodOptions); o.GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS {
			methods[grainoptions.Method(m)] = &readOnlyCode{changeErr: fmt.Errorf(
				"state: the state changed during or before a call of %s, "+
					"which is marked NO_SIDE_EFFECTS; remove the option from any method that changes the state", m.Name())}
		}
	}
	return methods
}

// declareReadOnly makes s a read if its method is marked NO_SIDE_EFFECTS, and otherwise an ordinary step.
func (k *Kind) declareReadOnly(s *step) {
	s.readOnlyCode = k.readOnlyMethods[s.ctx.Method()]
	s.readOnly = s.readOnlyCode != nil
}

// alwaysAudited reports whether s is a read whose code has changed the state before.
func (s *step) alwaysAudited() bool {
	return s.readOnlyCode != nil && s.readOnlyCode.hasChangedState.Load()
}

// An auditor decides which reads of an activation are audited.
type auditor struct {
	limiter    codec.CheckLimiter
	mapLimiter codec.CheckLimiter // see auditMaps
	// unaudited holds the read-only code that has run since the state was last compared. Any of it may have made the change
	// that the next audit finds.
	unaudited []*readOnlyCode
}

// due reports whether a step of code needs an audit even if it has succeeded.
func (a *auditor) due(code *readOnlyCode) bool { return code.hasChangedState.Load() || a.limiter.Due() }

// decideAudit reports whether the step s, which is ending, needs an audit. If not, it remembers the step's code as a suspect.
func (a *auditor) decideAudit(s *step) bool {
	if s.readOnlyCode == nil {
		return false
	}
	if a.due(s.readOnlyCode) {
		return true
	}
	if !slices.Contains(a.unaudited, s.readOnlyCode) {
		a.unaudited = append(a.unaudited, s.readOnlyCode)
	}
	return false
}

// encodeAndAudit encodes the state at the end of the step, and makes the step invalid if it is a read that has changed the state.
func (sf *stepFinisher) encodeAndAudit() {
	s, w := sf.step, sf.workingCopy
	isReadOnly := s.readOnlyCode != nil && !sf.savesManually // a Manual kind's state may have earlier changes
	if w.history != nil && !isReadOnly && sf.maySkipJournalAudit() {
		sf.auditSkipped = true
		return
	}

	suspects := sf.auditor.unaudited
	sf.auditor.unaudited = suspects[:0] // this comparison covers them
	if w.history != nil && !isReadOnly {
		sf.audit()
		return
	}
	if !isReadOnly {
		sf.encoded, sf.unstorableErr = w.encode()
		if s.calledAwait && sf.unstorableErr == nil {
			sf.encoded = w.ignoreByteOrder(sf.encoded)
		}
		return
	}

	sf.audit()
	failsAnyway := sf.unstorableErr != nil || sf.facts.Answer.Failure()
	// Only read-only code that is known to change the state gets a savepoint that can undo it.
	needsUndo := sf.unstorableErr != nil || failsAnyway && w.differsFromBaseline(sf.encoded)
	pendingChanged := w.pending.erase || len(w.pending.events) > len(s.savepoint.pending.events)
	sf.readOnlyViolated = needsUndo || pendingChanged || w.changedBeyondAllocation(sf.encoded)
	if !sf.readOnlyViolated {
		return
	}

	for _, r := range append(suspects, s.readOnlyCode) {
		r.hasChangedState.Store(true)
	}
	if !failsAnyway {
		s.invalidErr = cmp.Or(s.invalidErr, s.readOnlyCode.changeErr)
		sf.facts.End = commit.Invalid
	}
}

// maySkipJournalAudit reports whether a step of a journal may end without a comparison of the state with its replica. A change that
// this misses never reaches a snapshot, but it would reach an index, or outlive a step that is discarded.
func (sf *stepFinisher) maySkipJournalAudit() bool {
	if sf.workingCopy.index != nil || !sf.succeeded() || sf.auditor.due(&sf.journalHandlers) {
		return false
	}

	// Ask whether the step would be kept if it had changed something. End changes its receiver, so it gets a copy.
	trial := sf.step.MessageState
	facts := sf.facts
	facts.Changed = true
	return trial.End(facts).KeepChanges
}

// audit encodes a state that should be unchanged, and charges the time to the auditor.
func (sf *stepFinisher) audit() {
	w := sf.workingCopy
	began := time.Now()
	sf.encoded, sf.unstorableErr = w.encode()
	if sf.unstorableErr == nil {
		sf.encoded = w.ignoreByteOrder(sf.encoded)
	}

	size := len(sf.encoded.data) + sf.encoded.maps.Compared()
	if w.history != nil {
		size = w.history.SnapshotSize()
		if sf.unstorableErr != nil {
			sf.journalHandlers.hasChangedState.Store(true)
		}
	}
	sf.auditor.limiter.Checked(began, size, &sf.auditBudget)
}

// auditMaps makes the step invalid if it has used an entry of a state.Map that can't be decoded, or if a value has been changed through a
// pointer from an earlier call. No save would include such a change. It always checks the latest pointers. Large maps are spared some
// of the checks of the others, by the same rule as reads, but never the last one.
func (sf *stepFinisher) auditMaps() {
	s, w, limiter := sf.step, sf.workingCopy, &sf.auditor.mapLimiter
	if !w.codec.HasMaps() {
		return
	}
	if err := w.unreadableEntry.Swap(nil); err != nil {
		s.invalidErr = cmp.Or(s.invalidErr, sf.refusedError(*err))
	}

	_, isLastStep := s.ctx.Message().(*actor.Stopping)
	checksAll := isLastStep || sf.keepsMapPointers.Load() || limiter.Due()
	began := time.Now()
	size, err := w.maps.Audit(checksAll, w.isInState)
	if checksAll {
		limiter.Checked(began, size, &sf.auditBudget)
	}
	if err == nil {
		return
	}

	sf.keepsMapPointers.Store(true)
	sf.needsReload = true // the actor's own fields may have the pointer
	err = sf.refusedError(err)
	sf.client.Warn(err.Error()) // the step may have no caller
	s.invalidErr = cmp.Or(s.invalidErr, err)
}
