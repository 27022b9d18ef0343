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

// This file checks that a read leaves the state alone.
//
// Declaring a step read-only spares it the copy for a savepoint, and the encoding of the state afterward. If a read changed the state
// nevertheless, the change would be visible, but unsaved. An audit therefore encodes the state after a read anyway, and fails the read if
// the state has changed. A small state is audited after every read, and a large one only after some.
//
// If an audit finds a change, the reads that have skipped their audits may have made it, so they are all suspects. Their code is
// distrusted from then on.
//
// Two other mistakes are caught in the same way: a journal's handler that changes the state without an event, and a handler that changes
// an entry of a state.Map through a pointer from an earlier call.

// A readOnlyCode stands for a piece of the application's code that has promised not to change the state. A kind has one for each method
// that is marked NO_SIDE_EFFECTS, one for all the handlers that call state.ReadOnly, and one for all the handlers of a journal.
type readOnlyCode struct {
	changeErr error // the error for a read that has broken the promise

	// distrusted is set once an audit in this process has found a change that the code may have made. From then on, each of its steps is
	// audited, and gets a savepoint that can undo it.
	distrusted atomic.Bool
}

var errChangedInReadOnly = errors.New("state: the state changed during or before a handler that calls state.ReadOnly; " +
	"remove that call from any handler that changes the state")

// ReadOnly makes the running step a read. It implements state.ReadOnly.
func ReadOnly(ctx context.Context) {
	if step := currentStep(ctx); step != nil {
		step.readOnly = true
		step.readOnlyCode = cmp.Or(step.readOnlyCode, activationOf(ctx).readOnlyHandlers) // unless its method has declared it already
	}
}

// readOnlyMethods returns the methods of service that are marked NO_SIDE_EFFECTS, by name. The service is nil for an untyped kind.
func readOnlyMethods(service protoreflect.ServiceDescriptor) map[string]*readOnlyCode {
	if service == nil {
		return nil
	}

	methods := make(map[string]*readOnlyCode)
	for i := range service.Methods().Len() {
		method := service.Methods().Get(i)
		options, _ := method.Options().(*descriptorpb.MethodOptions)
		if options.GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS {
			methods[grainoptions.Method(method)] = &readOnlyCode{changeErr: fmt.Errorf(
				"state: the state changed during or before a call of %s, "+
					"which is marked NO_SIDE_EFFECTS; remove the option from any method that changes the state", method.Name())}
		}
	}
	return methods
}

// declareReadOnly makes step a read if its method is marked NO_SIDE_EFFECTS, and otherwise an ordinary step.
func (k *Kind) declareReadOnly(step *step) {
	step.readOnlyCode = k.readOnlyMethods[step.ctx.Method()]
	step.readOnly = step.readOnlyCode != nil
}

// isDistrustedRead reports whether s is a read whose code is distrusted.
func (s *step) isDistrustedRead() bool {
	return s.readOnlyCode != nil && s.readOnlyCode.distrusted.Load()
}

// An auditor decides which steps of an activation are audited. Its limiters skip some audits of a large state, to limit their cost.
type auditor struct {
	limiter    codec.CheckLimiter // for reads, and for the steps of a journal
	mapLimiter codec.CheckLimiter // for auditMaps

	// suspects holds the read-only code that has run without an audit since the state was last compared.
	suspects []*readOnlyCode
}

// due reports whether it is time to audit a step of code. A step that has failed is audited regardless.
func (a *auditor) due(code *readOnlyCode) bool { return code.distrusted.Load() || a.limiter.Due() }

// decideAudit reports whether a read that has ended needs an audit. If not, it remembers the read's code as a suspect.
func (a *auditor) decideAudit(step *step) bool {
	code := step.readOnlyCode
	if code == nil { // the step is the library's own, and has run no handler
		return false
	}
	if a.due(code) {
		return true
	}

	if !slices.Contains(a.suspects, code) {
		a.suspects = append(a.suspects, code)
	}
	return false
}

// encodeAndAudit encodes the state after a step has ended. It leaves the encoding in sf.encoded, or the error in sf.unstorableErr. For a
// read, or a step of a journal, it also audits the result.
func (sf *stepFinisher) encodeAndAudit() {
	step, working := sf.step, sf.workingCopy
	isRead := step.readOnlyCode != nil && !sf.savesManually // a Manual kind's state may have earlier changes, so its reads can't be audited
	isJournal := working.history != nil
	if isJournal && !isRead && sf.maySkipJournalAudit() {
		sf.auditSkipped = true
		return
	}

	// Every comparison empties the list of suspects. The audit of a read blames them for any change that it finds. Any other step takes
	// their changes for its own, so an ordinary write simply saves them.
	suspects := sf.auditor.suspects
	sf.auditor.suspects = suspects[:0]

	switch {
	case isRead:
		sf.auditRead(suspects)
	case isJournal:
		sf.audit()
	default:
		sf.encoded, sf.unstorableErr = working.encode()
		if step.calledAwait && sf.unstorableErr == nil { // such a step must change nothing either, so compare it as audit would
			sf.encoded = working.ignoreByteOrder(sf.encoded)
		}
	}
}

// auditRead audits a read. If it finds a change, it distrusts the read's code and the suspects, and makes sure that the read fails.
func (sf *stepFinisher) auditRead(suspects []*readOnlyCode) {
	step := sf.step
	sf.audit()

	// A read that fails must leave no change at all, not even one that its promise allows. Undoing a change takes a savepoint, so such a
	// read counts as a violation too, which gives its code a savepoint next time.
	answeredWithError := sf.facts.Answer.Failure()
	hasChangeToUndo := answeredWithError && sf.workingCopy.differsFromBaseline(sf.encoded)
	sf.readOnlyViolated = hasChangeToUndo || sf.readBrokePromise()
	if !sf.readOnlyViolated {
		return
	}

	for _, code := range append(suspects, step.readOnlyCode) {
		code.distrusted.Store(true)
	}

	failsAnyway := answeredWithError || sf.unstorableErr != nil
	if !failsAnyway {
		step.invalidate(step.readOnlyCode.changeErr)
		sf.facts.End = commit.Invalid
	}
}

// readBrokePromise reports whether the audit of a read has found a change that no read may make.
func (sf *stepFinisher) readBrokePromise() bool {
	if sf.unstorableErr != nil { // only a change can have made the state unstorable
		return true
	}

	working := sf.workingCopy
	addedEvents := len(working.pending.events) > len(sf.step.savepoint.pending.events)
	if addedEvents || working.pending.erase {
		return true
	}
	return working.changedBeyondAllocation(sf.encoded) // a read may replace a nil map or slice with an empty one
}

// audit encodes a state that should be unchanged, and tells the auditor what that has cost. For a journal, encode compares the state with
// its replica, a second copy that only events change, and fails if they differ.
func (sf *stepFinisher) audit() {
	working := sf.workingCopy
	began := time.Now()
	sf.encoded, sf.unstorableErr = working.encode()
	if sf.unstorableErr == nil {
		sf.encoded = working.ignoreByteOrder(sf.encoded) // a MarshalJSON method may order the same state differently each time
	}

	// The limiter computes the time of the next audit from the state's size, and from the time that this audit has taken.
	size := len(sf.encoded.data) + sf.encoded.maps.Compared()
	if working.history != nil {
		size = working.history.SnapshotSize()
		if sf.unstorableErr != nil { // the state has changed without an event
			sf.journalHandlers.distrusted.Store(true)
		}
	}
	sf.auditor.limiter.Checked(began, size, &sf.auditBudget)
}

// maySkipJournalAudit reports whether a step of a journal may end without an audit. That is usually harmless, because a change that goes
// unnoticed never reaches a snapshot, which is taken from the replica.
func (sf *stepFinisher) maySkipJournalAudit() bool {
	if sf.workingCopy.index != nil { // the change would reach an index
		return false
	}
	if !sf.succeeded() || sf.auditor.due(&sf.journalHandlers) {
		return false
	}

	// The change would also outlive a step that is discarded, so ask package commit whether it would keep this step.
	ifChanged := sf.facts
	ifChanged.Changed = true
	return sf.step.wouldKeepChanges(ifChanged)
}

// auditMaps makes the step invalid if it has misused a state.Map in one of two ways:
//
//   - It has used an entry that can't be decoded.
//   - A value has been changed through a pointer from an earlier call. The map has its own copy by then, so no save would include the
//     change.
func (sf *stepFinisher) auditMaps() {
	step, working := sf.step, sf.workingCopy
	if !working.codec.HasMaps() {
		return
	}
	if err := working.unreadableEntry.Swap(nil); err != nil {
		step.invalidate(sf.refusedError(*err))
	}

	// The latest few pointers are checked after every step. The older ones are checked about as often as reads are audited, and always in
	// the activation's last step, or once the kind has made this mistake (keepsMapPointers).
	limiter := &sf.auditor.mapLimiter
	checksAll := messageIs[*actor.Stopping](step.ctx) || sf.keepsMapPointers.Load() || limiter.Due()
	began := time.Now()
	size, err := working.maps.Audit(checksAll, working.isInState)
	if checksAll {
		limiter.Checked(began, size, &sf.auditBudget)
	}
	if err == nil {
		return
	}

	// A value has been changed through an old pointer.
	sf.keepsMapPointers.Store(true)
	sf.needsReload = true // the actor's own fields may still have the pointer
	err = sf.refusedError(err)
	sf.client.Warn(err.Error()) // the step may have no caller to tell
	step.invalidate(err)
}

// isInState reports whether value, which is a pointer, shares memory with the state. If a handler has put an old pointer back into the
// state, a change through that pointer is saved after all.
func (w *workingCopy) isInState(value any) bool {
	var wholeState codec.Borrowed // serves only as a set of addresses, so it names no message
	wholeState.Add(nil, w.value, w.maps.OpenValues(), nil)
	return wholeState.SharesMemoryWith(value)
}
