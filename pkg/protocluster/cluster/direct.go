package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/slowop"
)

// A direct request saves a round trip when the PID is not cached. It goes straight to the
// identity's owner, which activates the identity and delivers the message. If the owner
// cannot do that promptly, it bounces the request unhandled, and the caller falls back to
// a lookup. All long waits therefore happen in lookups.

// minDirectTimeout is the minimum timeout for a direct request. It leaves time for a lookup
// if the request is bounced late.
const minDirectTimeout = 2 * slowop.MaxDelay

// errBounced reports that a direct request was bounced.
var errBounced = fmt.Errorf("cluster: the actor cannot be activated immediately: %w", actor.ErrNotDelivered)

// bouncedError is errBounced as the caller receives it. The lookup that follows carries
// it in its context, so that the lookup observes the failure of a start that was already
// in progress.
type bouncedError struct {
	by       string // address of the member that bounced the request
	failures uint64 // that member's startFailures.now at the time; 0 if unknown
}

func (*bouncedError) Error() string { return errBounced.Error() }

// in returns a context that carries e, or ctx itself if e has no failure mark.
func (e *bouncedError) in(ctx context.Context) context.Context {
	if e.failures == 0 {
		return ctx
	}
	return context.WithValue(ctx, bouncedKey{}, e)
}

type bouncedKey struct{}

func bouncedFrom(ctx context.Context) *bouncedError {
	e, _ := ctx.Value(bouncedKey{}).(*bouncedError)
	return e
}

// asked returns the failure mark (see startFailures.now) from when the caller began
// waiting for an activation on this node.
func (t *activations) mark(ctx context.Context) uint64 {
	if bounced := bouncedFrom(ctx); bounced != nil && bounced.by == t.node.system.Address() {
		return bounced.failures
	}
	return t.failures.now()
}

// direct returns the destination of a direct request for id, or nil if the owner is
// unknown.
func (n *node) direct(id Identity) *actor.PID {
	if n.router != nil {
		if owner, ok := n.router.Route(id); ok {
			return actor.NewPID(owner.Address, grains.Direct+id.grain())
		}
	}
	return nil
}

// directReply interprets the result of a direct request that was sent to the given PID.
// It also returns the PID of the activation, if the request reached one.
func (n *node) directReply(id Identity, to *actor.PID, reply any, err error) (*actor.PID, any, error) {
	name, _ := strings.CutPrefix(to.ID, grains.Direct)
	failures := uint64(0)
	if v, ok := reply.(*clusterpb.LocateReply); ok {
		reply, failures = nil, v.GetFailures()
		_, err = n.decodeLocateReply(Member{Address: to.Address}, id, v)
	}
	_, failed := errors.AsType[*ActivationError](err)
	_, busy := errors.AsType[*actor.RejectedError](err) // the actor exists, and rejected the message itself
	_, cycle := errors.AsType[*actor.CycleError](err)
	if !failed && errors.Is(err, actor.ErrPermanent) {
		return to, nil, err
	}
	if !failed && !busy && !cycle && errors.Is(err, actor.ErrNotDelivered) {
		return nil, nil, &bouncedError{by: to.Address, failures: failures}
	}
	if n.stats.misses.Add(1); failed {
		return nil, nil, err
	}
	pid, epoch := actor.NewPID(to.Address, name), n.View().Epoch
	if owner, ok := n.router.Route(id); ok && owner.Address == pid.Address {
		n.cache.Put(id, pid, epoch)
	}
	return pid, reply, err
}

// takeDirect accepts or bounces an incoming direct request.
func (n *node) takeDirect(name string, e actor.Envelope) (taken bool) {
	grain := name[len(grains.Direct):]
	id, ok := parseGrain(grain)
	if !ok || n.cluster.node.Load() != n { // n may be left over from an earlier, failed Join
		return false
	}
	mark := n.activations.failures.now()
	keyless := !hasKey(e) && n.deduplicates(id.Kind, n.system.Address()) // the lookup tells the caller to add a key
	if keyless || n.router == nil || !n.owns(id) || !n.activations.takeDirect(id, grain, mark, e) {
		n.bounce(id, []actor.Envelope{e}, errBounced, mark)
	}
	return true
}

// owns reports whether this member is the owner of id.
func (n *node) owns(id Identity) bool {
	owner, ok := n.router.Route(id)
	return ok && owner.ID == n.Self().ID
}

// bounce notifies callers that their direct requests were not handled. If they should
// fall back to a lookup, mark is the failure mark from when they began waiting.
// Otherwise it is 0.
func (n *node) bounce(id Identity, es []actor.Envelope, cause error, mark uint64) {
	for i, e := range es {
		if e.Sender.IsFuture() && (actor.FutureOf(e.Sender) == nil || mark != 0) {
			refusal := n.refusal(cause) // this form distinguishes an ActivationError from other errors
			refusal.Failures = mark
			_ = n.system.TrySend(e.Sender, refusal)
			continue
		}
		n.refuse(id, es[i:i+1], cause)
	}
}

// takeDirect delivers e to the activation of id, creating it if necessary. The argument
// grain is the actor ID as the message spells it. takeDirect returns false if it would
// have to wait.
func (t *activations) takeDirect(id Identity, grain string, mark uint64, e actor.Envelope) bool {
	if t.mustWait(id) {
		return false
	}
	a, ending, began, err := t.claim(id, mark, nil)
	if err != nil || ending {
		return false
	}
	taken := t.attach(a, e) // attach before spawning, so that the caller is notified if the start fails
	if !began {
		return taken
	}
	t.spawnAs(a, grain)
	if !a.kind.strict && !t.node.owns(id) { // it has moved, and the Update that moved it may have missed this activation
		t.node.Retain(t.node.owns)
	}
	return taken
}

// attach delivers e to the activation, or buffers it until the activation has started.
func (t *activations) attach(a *activation, e actor.Envelope) bool {
	t.mu.Lock()
	pid := a.pid
	taken := !a.ending && (pid != nil || !a.slow && len(a.waiting) < parkingLimit)
	if taken && pid == nil {
		if a.waiting = append(a.waiting, e); len(a.waiting) == 1 {
			t.slowStarts.Watch(a)
		}
	}
	hook := a.hook
	t.mu.Unlock()
	switch {
	case taken && pid != nil:
		_ = t.node.system.SendEnvelope(pid, e) // a full mailbox notifies the sender
	case taken && hook != nil:
		hook.OnBehalf(e)
	}
	return taken
}

// bounceWaiting bounces the direct requests that are waiting for the given activations
// to start, and any that arrive before they have started.
func (t *activations) bounceWaiting(list []*activation) {
	for _, a := range list {
		mark := t.failures.now() // take the mark before the start can fail
		t.mu.Lock()
		waiting := a.waiting
		a.waiting, a.slow = nil, true
		t.mu.Unlock()
		t.node.bounce(a.id, waiting, errBounced, mark)
	}
}
