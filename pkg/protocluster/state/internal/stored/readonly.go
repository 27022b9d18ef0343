package stored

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
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// A read is a step that is declared not to change the state. It is audited: the state is encoded anyway, and the read
// fails if it has changed. Only a large state is spared some of the audits.

// A reader is the code that has declared a read: a method that is marked NO_SIDE_EFFECTS, or all the handlers of a kind
// that call ReadOnly.
type reader struct {
	changeErr       error       // of a read that has changed the state
	hasChangedState atomic.Bool // that has happened in this process, so each of its reads is audited, and can be undone
}

var errChangedInReadOnly = errors.New("state: the state changed during or before a handler that calls state.ReadOnly; " +
	"remove that call from any handler that changes the state")

// ReadOnly implements state.ReadOnly.
func ReadOnly(ctx context.Context) {
	if s := currentStep(ctx); s != nil {
		s.readOnly = true
		s.reader = cmp.Or(s.reader, activationOf(ctx).readOnlyHandlers)
	}
}

// readOnlyMethods returns the methods of service that have no side effects. The service is
// nil for an untyped kind.
func readOnlyMethods(service protoreflect.ServiceDescriptor) map[string]*reader {
	if service == nil {
		return nil
	}
	methods := make(map[string]*reader)
	for i := range service.Methods().Len() {
		m := service.Methods().Get(i)
		if o, _ := m.Options().(*descriptorpb.MethodOptions); o.GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS {
			methods[grainoptions.Method(m)] = &reader{changeErr: fmt.Errorf("state: the state changed during or before a call of %s, "+
				"which is marked NO_SIDE_EFFECTS; remove the option from any method that changes the state", m.Name())}
		}
	}
	return methods
}

// declareReadOnly makes s a read if its method is marked NO_SIDE_EFFECTS, and otherwise an ordinary step.
func (k *Kind) declareReadOnly(s *step) {
	s.reader = k.readOnlyMethods[s.ctx.Method()]
	s.readOnly = s.reader != nil
}

// alwaysAudited reports whether s is a read whose reader has changed the state before.
func (s *step) alwaysAudited() bool { return s.reader != nil && s.reader.hasChangedState.Load() }

// An auditor decides which reads of an activation are audited.
type auditor struct {
	pace codec.Pace
	// unaudited holds the readers that have run since the state was last compared. Any of them may have made the change
	// that the next audit finds.
	unaudited []*reader
}

// audits reports whether the step s, which is ending, needs an audit.
func (a *auditor) audits(s *step) bool {
	if s.reader == nil {
		return false
	}
	if s.alwaysAudited() || a.pace.Due() {
		return true
	}
	if !slices.Contains(a.unaudited, s.reader) {
		a.unaudited = append(a.unaudited, s.reader)
	}
	return false
}

// compare encodes the state at the end of the step, and makes the step invalid if it is a read that has changed the state.
func (x *sealing) compare() {
	s, w := x.step, x.state
	suspects := x.auditor.unaudited
	x.auditor.unaudited = suspects[:0]
	isRead := s.reader != nil && !x.manual // a Manual kind's state may have earlier changes
	if !isRead {
		x.encoded, x.unstorable = w.encode()
		if s.awaits && x.unstorable == nil {
			x.encoded = w.ignoringOrder(x.encoded)
		}
		return
	}

	began := time.Now()
	x.encoded, x.unstorable = w.encode()
	if x.unstorable == nil {
		x.encoded = w.ignoringOrder(x.encoded)
	}
	x.auditor.pace.Checked(began, len(x.encoded.data))
	failsAnyway := x.unstorable != nil || x.facts.Answer.Failure()
	// Only a reader that is known to change the state gets a savepoint that can undo it.
	needsUndo := x.unstorable != nil || failsAnyway && w.differsFromBaseline(x.encoded)
	drafted := w.draft.erase || len(w.draft.events) > len(s.start.draft.events)
	x.readMadeChange = needsUndo || drafted || w.changedBeyondAllocation(x.encoded)
	if !x.readMadeChange {
		return
	}

	for _, r := range append(suspects, s.reader) {
		r.hasChangedState.Store(true)
	}
	if !failsAnyway {
		s.invalid = cmp.Or(s.invalid, s.reader.changeErr)
		x.facts.End = commit.Invalid
	}
}
