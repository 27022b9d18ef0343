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
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// This file tracks nested calls: those that the handler of a request with an idempotency key makes to other actors. Each gets a key
// that is derived from the request's, so that its receiver recognizes it if the handler runs again. The file also records whether
// running the handler again would be safe. A call's content is its receiver, method and message, and a principal is an authenticated
// caller.

// nestedCalls follows the calls that one run of a keyed request's handler makes. It implements
// grains.Calls. The handler's context holds it, so it also covers a goroutine that outlives the
// activation.
type nestedCalls struct {
	id       cluster.Identity
	request  *KeyedRequest
	salt     []byte      // the previous run's stored rejection, if any; it makes this run derive other keys
	answered atomic.Bool // the request will not run again

	mu                  sync.Mutex
	deadline            time.Time        // of the request; zero if it has none
	countByContent      map[string]int   // number of calls with each content
	reusableNumbers     map[string][]int // by content, the numbers of undelivered calls, which the next such calls reuse
	unsafeToRepeat      bool             // running the handler again could repeat the effect of a call
	keyedEffects        int              // number of calls with keys that may have changed their receivers
	effectAfterDeadline bool             // such a call began after the deadline, so it may have undone an earlier one
	lastUnanswered      bool             // the last call got no answer, or found an index not ready
	lastErrorWasReply   bool             // the last call's error was the other actor's own reply, which that actor may have stored
}

// HandlerContext returns the context for a run of the request's handler, in which its calls to other actors get derived keys.
func (r *KeyedRequest) HandlerContext(ctx actor.Context) actor.Context {
	r.nested.mu.Lock()
	defer r.nested.mu.Unlock()
	r.nested.deadline, _ = ctx.Deadline()
	return actor.Internal(hooks.Key{}).WithValues(ctx, &callsContext{ctx, &r.nested})
}

// NoteSend records that a one-way message of the request leaves. Another run would send it again.
func (r *KeyedRequest) NoteSend() {
	r.nested.mu.Lock()
	defer r.nested.mu.Unlock()
	r.nested.unsafeToRepeat = true
}

// MarkAnswered records that the request has succeeded. It will not run again, so later calls need no derived keys.
func (r *KeyedRequest) MarkAnswered() { r.nested.answered.Store(true) }

type callsContext struct {
	actor.Context

	calls *nestedCalls
}

// requestContextKey is the context key for the *KeyedRequest of a request.
type requestContextKey struct{}

func (c *callsContext) Value(key any) any {
	switch {
	case key == requestContextKey{}:
		return c.calls.request
	case key == grains.CallsKey{} && !c.calls.answered.Load():
		return c.calls
	}
	return c.Context.Value(key)
}

// Derive implements grains.Calls. The key depends on the call's content rather than its position,
// so a run that makes other calls never receives the reply to a different request.
func (n *nestedCalls) Derive(c grains.NestedCall) (key string, expires time.Time, ended func(error)) {
	content := fmt.Sprintf("%q %q %s", c.Kind, c.Identity, digest.Content(c.Method, c.Message))
	if c.Principal != n.request.keyOwner { // omitted for the key's owner, so that the key matches the one that earlier releases derive
		content += fmt.Sprintf(" for %q", c.Principal)
	}

	keyedEnded := n.Keyed()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.countByContent == nil {
		n.countByContent = make(map[string]int)
		n.reusableNumbers = make(map[string][]int)
	}

	var number int
	if unused := n.reusableNumbers[content]; len(unused) > 0 {
		number = unused[0]
		n.reusableNumbers[content] = unused[1:]
	} else {
		n.countByContent[content]++
		number = n.countByContent[content]
	}

	key = digest.Of(fmt.Appendf(nil, "%q %s %s %q %s %d", n.id, n.request.derivationSeed, n.request.row.Request, n.salt, content, number))
	return key, n.request.row.Expires, func(err error) {
		keyedEnded(err)
		n.mu.Lock()
		defer n.mu.Unlock()
		if isUndelivered(err) {
			n.reusableNumbers[content] = append(n.reusableNumbers[content], number)
		}
	}
}

// Keyed implements grains.Calls. It counts a call with a key as having an effect, until the call turns out to have had none.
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

// Ended implements grains.Calls. It records the result of any call, with or without a key.
func (n *nestedCalls) Ended(err error, repeatable bool) {
	undelivered := isUndelivered(err)
	reply, replied := errors.AsType[*actor.ReplyError](err)
	if replied {
		err = reply.Err // the other actor may be passing on that its own call got no answer
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !repeatable && !undelivered {
		n.unsafeToRepeat = true
	}
	n.lastUnanswered = callMaySucceedLater(err)
	n.lastErrorWasReply = replied
}

// lastFailedWithReply reports whether the last call has failed with the other actor's own error.
func (n *nestedCalls) lastFailedWithReply() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.lastErrorWasReply
}

// hasEffect reports whether a call may have changed its receiver. Another run would repeat that change, unless the call has a
// key. It would then get the stored reply, which may be out of date, or about a change that this run has undone.
func (n *nestedCalls) hasEffect() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.unsafeToRepeat || n.keyedEffects > 0
}

// callMaySucceedLater reports whether a call that failed with err may succeed later: it got no answer, or an index was not ready.
func callMaySucceedLater(err error) bool {
	switch {
	case errors.Is(err, driver.ErrIndexNotReady):
		return true
	case errors.Is(err, actor.ErrPermanent):
		return false
	}
	return errors.Is(err, actor.ErrNotDelivered) || errors.Is(err, actor.ErrUnknownOutcome) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// DescribeCalls sets s.MadeCalls and s.SafeToRepeat from the calls that the handler has made. kindIsSafeToRepeat is set for a
// state.SafeToRepeat kind.
func (r *KeyedRequest) DescribeCalls(s *commit.Step, kindIsSafeToRepeat bool) {
	n := &r.nested
	n.mu.Lock()
	defer n.mu.Unlock()
	s.MadeCalls = len(n.countByContent) > 0 || n.unsafeToRepeat
	readOnly := s.SafeToRepeat && !n.unsafeToRepeat
	s.SafeToRepeat = kindIsSafeToRepeat || readOnly
}
