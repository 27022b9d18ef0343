package dedupe

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// nestedCalls follows the calls that one run of a keyed request's handler makes. It implements
// grains.Calls. The handler's context holds it, so it also covers a goroutine that outlives the
// activation.
type nestedCalls struct {
	id       cluster.Identity
	call     *Call
	salt     []byte      // the previous run's stored rejection, if any; it makes this run derive other keys
	answered atomic.Bool // the request will not run again

	mu                  sync.Mutex
	deadline            time.Time        // of the request; zero if it has none
	derived             map[string]int   // number of calls with each content
	reusable            map[string][]int // by content, the numbers of undelivered calls, which the next such calls reuse
	unrepeatable        bool             // running the handler again could repeat the effect of a call
	keyedEffects        int              // number of calls with keys that may have changed their receivers
	effectAfterDeadline bool             // such a call began after the deadline, so it may have undone an earlier one
	lastUnanswered      bool             // the last call got no answer, or found an index not ready
	lastWasReply        bool             // the last call's error was the other actor's own reply, which that actor may have stored
}

// In returns the context for a run of the request's handler, in which its calls to other actors get derived keys.
func (c *Call) In(ctx actor.Context) actor.Context {
	c.nested.mu.Lock()
	defer c.nested.mu.Unlock()
	c.nested.deadline, _ = ctx.Deadline()
	return actor.Internal(bridge.Key{}).WithValues(ctx, &callsContext{ctx, &c.nested})
}

// Answered records that the request has succeeded. It will not run again, so later calls need no derived keys.
func (c *Call) Answered() { c.nested.answered.Store(true) }

type callsContext struct {
	actor.Context

	calls *nestedCalls
}

// callKey is the context key for the *Call of a request.
type callKey struct{}

func (c *callsContext) Value(key any) any {
	switch {
	case key == callKey{}:
		return c.calls.call
	case key == grains.CallsKey{} && !c.calls.answered.Load():
		return c.calls
	}
	return c.Context.Value(key)
}

// Derive implements grains.Calls. The key depends on the call's content rather than its position,
// so a run that makes other calls never receives the reply to a different request.
func (n *nestedCalls) Derive(c grains.NestedCall) (key string, expires time.Time, ended func(error)) {
	content := fmt.Sprintf("%q %q %s", c.Kind, c.Identity, digest.Content(c.Method, c.Message))
	if c.Principal != n.call.owner { // omitted for the key's owner, so that the key matches the one that earlier releases derive
		content += fmt.Sprintf(" for %q", c.Principal)
	}

	keyedEnded := n.Keyed()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.derived == nil {
		n.derived = make(map[string]int)
		n.reusable = make(map[string][]int)
	}

	var number int
	if unused := n.reusable[content]; len(unused) > 0 {
		number = unused[0]
		n.reusable[content] = unused[1:]
	} else {
		n.derived[content]++
		number = n.derived[content]
	}

	key = digest.Of(fmt.Appendf(nil, "%q %s %s %q %s %d", n.id, n.call.source, n.call.row.Request, n.salt, content, number))
	return key, n.call.row.Expires, func(err error) {
		keyedEnded(err)
		n.mu.Lock()
		defer n.mu.Unlock()
		if isUndelivered(err) {
			n.reusable[content] = append(n.reusable[content], number)
		}
	}
}

// Keyed implements grains.Calls.
func (n *nestedCalls) Keyed() (ended func(error)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.keyedEffects++
	late := !n.deadline.IsZero() && !time.Now().Before(n.deadline)

	return func(err error) {
		n.mu.Lock()
		defer n.mu.Unlock()
		if _, refused := errors.AsType[*actor.ReplyError](err); refused || isUndelivered(err) {
			n.keyedEffects--
		} else if late {
			n.effectAfterDeadline = true
		}
	}
}

func isUndelivered(err error) bool {
	return errors.Is(err, actor.ErrNotDelivered) && !errors.Is(err, actor.ErrUnknownOutcome)
}

// Ended implements grains.Calls.
func (n *nestedCalls) Ended(err error, repeatable bool) {
	undelivered := isUndelivered(err)
	reply, replied := errors.AsType[*actor.ReplyError](err)
	if replied {
		err = reply.Err // the other actor may be passing on that its own call got no answer
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !repeatable && !undelivered {
		n.unrepeatable = true
	}
	n.lastUnanswered = isTemporary(err)
	n.lastWasReply = replied
}

// lastReplied reports whether the last call has failed with the other actor's own error.
func (n *nestedCalls) lastReplied() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.lastWasReply
}

// hasEffect reports whether a call may have changed its receiver. Another run would repeat that change, unless the call has a
// key. It would then get the stored reply, which may be out of date, or about a change that this run has undone.
func (n *nestedCalls) hasEffect() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.unrepeatable || n.keyedEffects > 0
}

// isTemporary reports whether a call that failed with err may succeed later: it got no answer, or an index was not ready.
func isTemporary(err error) bool {
	switch {
	case errors.Is(err, driver.ErrIndexNotReady):
		return true
	case errors.Is(err, actor.ErrPermanent):
		return false
	}
	return errors.Is(err, actor.ErrNotDelivered) || errors.Is(err, actor.ErrUnknownOutcome) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// Describe sets s.MadeCalls and s.SafeToRepeat from the calls that the handler has made. noSideEffects is set for a state.SafeToRepeat
// kind.
func (c *Call) Describe(s *commit.Step, noSideEffects bool) {
	n := &c.nested
	n.mu.Lock()
	defer n.mu.Unlock()
	s.MadeCalls = len(n.derived) > 0 || n.unrepeatable
	readOnly := s.SafeToRepeat && !n.unrepeatable
	s.SafeToRepeat = noSideEffects || readOnly
}
