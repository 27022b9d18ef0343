package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/patience"
)

// A direct request is a first one that takes one trip instead of two: it goes to the
// member where the identity belongs, which activates it and hands it the message. Where
// that cannot be done soon it is turned away unhandled, and its asker looks the identity
// up: all long waits are those of a look-up.

// leastForDirect is the least time that a request has if it goes directly: one that is
// turned away late can still be looked up.
const leastForDirect = 2 * patience.Most

// errTurnedAway says that a direct request came to nothing.
var errTurnedAway = fmt.Errorf("cluster: it cannot be activated at once: %w", actor.ErrNotDelivered)

// turnedAway is errTurnedAway as its asker gets it. The look-up that follows has it in its
// context: it still waits for the start that was under way, and learns if that has failed.
type turnedAway struct {
	by       string // the address of a member
	failures uint64 // what its startFailures.now returned then; 0 if it did not say so
}

func (*turnedAway) Error() string { return errTurnedAway.Error() }

// in returns ctx with e, if that says anything.
func (e *turnedAway) in(ctx context.Context) context.Context {
	if e.failures == 0 {
		return ctx
	}
	return context.WithValue(ctx, turnedAwayKey{}, e)
}

type turnedAwayKey struct{}

func awayOf(ctx context.Context) *turnedAway {
	e, _ := ctx.Value(turnedAwayKey{}).(*turnedAway)
	return e
}

// asked is since when ctx waits for an activation here, by failures.now.
func (t *activations) asked(ctx context.Context) uint64 {
	if away := awayOf(ctx); away != nil && away.by == t.node.system.Address() {
		return away.failures
	}
	return t.failures.now()
}

// direct is where a direct request for id goes; nil if nobody knows.
func (n *node) direct(id Identity) *actor.PID {
	if n.router != nil {
		if owner, ok := n.router.Route(id); ok {
			return actor.NewPID(owner.Address, grains.Direct+id.grain())
		}
	}
	return nil
}

// directReply returns what came of a direct request that went to that PID, and the PID of
// the activation, if it came to that.
func (n *node) directReply(id Identity, to *actor.PID, reply any, err error) (*actor.PID, any, error) {
	name, _ := strings.CutPrefix(to.ID, grains.Direct)
	failures := uint64(0)
	if v, ok := reply.(*clusterpb.LocateReply); ok {
		reply, failures = nil, v.GetFailures()
		_, err = n.verdictOf(Member{Address: to.Address}, id, v)
	}
	_, failed := errors.AsType[*ActivationError](err)
	_, busy := errors.AsType[*actor.RejectedError](err) // it is there, and says so
	_, cycle := errors.AsType[*actor.CycleError](err)
	if !failed && errors.Is(err, actor.ErrPermanent) {
		return to, nil, err
	}
	if !failed && !busy && !cycle && errors.Is(err, actor.ErrNotDelivered) {
		return nil, nil, &turnedAway{by: to.Address, failures: failures}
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

// takeDirect takes a direct request, or turns it away.
func (n *node) takeDirect(name string, e actor.Envelope) (taken bool) {
	grain := name[len(grains.Direct):]
	id, ok := parseGrain(grain)
	if !ok || n.cluster.node.Load() != n { // it was this system's node before
		return false
	}
	asked := n.activations.failures.now()
	if n.router == nil || !n.owns(id) || !n.activations.takeDirect(id, grain, asked, e) {
		n.turnAway(id, []actor.Envelope{e}, errTurnedAway, asked)
	}
	return true
}

// owns reports whether id belongs here.
func (n *node) owns(id Identity) bool {
	owner, ok := n.router.Route(id)
	return ok && owner.ID == n.Self().ID
}

// turnAway tells the askers that their direct requests were not handled, and why. Those who
// are to look the identity up have asked since then, by failures.now; 0 for others.
func (n *node) turnAway(id Identity, es []actor.Envelope, why error, asked uint64) {
	for i, e := range es {
		if e.Sender.IsFuture() && (actor.FutureOf(e.Sender) == nil || asked != 0) {
			refusal := n.refusal(why) // which tells an ActivationError from other errors
			refusal.Failures = asked
			_ = n.system.TrySend(e.Sender, refusal)
			continue
		}
		n.refuse(id, es[i:i+1], why)
	}
}

// takeDirect hands e to the activation of id, which the message calls grain, or begins one;
// false if neither can be done at once.
func (t *activations) takeDirect(id Identity, grain string, asked uint64, e actor.Envelope) bool {
	if t.mustWait(id) {
		return false
	}
	a, ending, began, err := t.claim(id, asked, nil)
	if err != nil || ending {
		return false
	}
	taken := t.attach(a, e) // before it can fail to start, of which who is attached is told
	if !began {
		return taken
	}
	t.spawnAs(a, grain)
	if !a.kind.strict && !t.node.owns(id) { // it moved meanwhile, and the Update that moved it may not have seen it
		t.node.Retain(t.node.owns)
	}
	return taken
}

// attach hands e to an activation, if need be as soon as it has started.
func (t *activations) attach(a *activation, e actor.Envelope) bool {
	t.mu.Lock()
	pid := a.pid
	taken := !a.ending && (pid != nil || !a.slow && len(a.waiting) < parkingLimit)
	if taken && pid == nil {
		if a.waiting = append(a.waiting, e); len(a.waiting) == 1 {
			t.patience.With(a)
		}
	}
	hook := a.hook
	t.mu.Unlock()
	switch {
	case taken && pid != nil:
		_ = t.node.system.SendEnvelope(pid, e) // a full mailbox refuses it
	case taken && hook != nil:
		hook.OnBehalf(e)
	}
	return taken
}

// turnAwayWaiting turns away who waits for those to start, for too long or in vain, and who
// comes to wait from now on.
func (t *activations) turnAwayWaiting(those []*activation) {
	for _, a := range those {
		asked := t.failures.now() // before it can fail
		t.mu.Lock()
		waiting := a.waiting
		a.waiting, a.slow = nil, true
		t.mu.Unlock()
		t.node.turnAway(a.id, waiting, errTurnedAway, asked)
	}
}
