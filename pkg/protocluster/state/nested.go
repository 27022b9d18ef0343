package state

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// nestedCalls follows the calls that one run of a keyed request's handler makes. It implements
// grains.Calls.
type nestedCalls struct {
	id   cluster.Identity
	call *call
	salt []byte // the stored rejection of the previous run, if any

	mu         sync.Mutex
	derived    map[string]int   // number of calls with each content
	unused     map[string][]int // numbers of those that were not delivered
	unsafe     bool             // running the handler again could repeat the effect of a call
	unanswered bool             // the last call got no answer
}

func (n *nestedCalls) init(id cluster.Identity, c *call, salt []byte) {
	n.id, n.call, n.salt = id, c, salt
}

// Calls implements grains.CallTracker.
func (k *keeper) Calls(ctx context.Context) grains.Calls {
	if handler, ok := actor.FromContext(ctx); ok && handler.Header(grains.Key) != "" {
		if a := of(ctx); a != nil {
			return a.callsOf(handler)
		}
	}
	return nil
}

// callsOf returns the calls of the request of ctx, or nil unless that has a key and is in progress.
func (a *activation) callsOf(ctx actor.Context) grains.Calls {
	if key := ctx.Header(grains.Key); key != "" && a.retention > 0 {
		if r := a.inProgress(key); r != nil && r.call != nil && r.sender == ctx.Sender() {
			return &r.call.nested
		}
	}
	return nil
}

// Derive implements grains.Calls. The key depends on the call's content rather than its position,
// so a run that makes other calls never receives the reply to a different request.
func (n *nestedCalls) Derive(kind, identity, method string, message any) (key string, expires time.Time, release func()) {
	content := fmt.Sprintf("%q %q %s", kind, identity, messageDigest(method, message))
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.derived == nil {
		n.derived, n.unused = make(map[string]int), make(map[string][]int)
	}
	var number int
	if unused := n.unused[content]; len(unused) > 0 {
		number, n.unused[content] = unused[0], unused[1:]
	} else {
		n.derived[content]++
		number = n.derived[content]
	}
	key = digest(fmt.Appendf(nil, "%q %s %s %q %s %d", n.id, n.call.Key, n.call.Request, n.salt, content, number))
	return key, n.call.Expires, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.unused[content] = append(n.unused[content], number)
	}
}

// Ended implements grains.Calls.
func (n *nestedCalls) Ended(err error, repeatable bool) {
	undelivered := errors.Is(err, actor.ErrNotDelivered) && !errors.Is(err, actor.ErrUnknownOutcome)
	if reply, ok := errors.AsType[*actor.ReplyError](err); ok {
		err = reply.Err // the other actor may be passing on that its own call got no answer
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.unsafe = n.unsafe || !repeatable && !undelivered
	n.unanswered = !errors.Is(err, actor.ErrPermanent) && (errors.Is(err, actor.ErrNotDelivered) || errors.Is(err, actor.ErrUnknownOutcome))
}

// describe adds what is known about the calls to the facts about a step.
func (n *nestedCalls) describe(s *commit.Step, noSideEffects bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	s.Called, s.Harmless = len(n.derived) > 0 || n.unsafe, noSideEffects || s.Harmless && !n.unsafe
	if s.Answer == commit.Error && n.unanswered && !n.unsafe {
		s.Answer = commit.Transient
	}
}
