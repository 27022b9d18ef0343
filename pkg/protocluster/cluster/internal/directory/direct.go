package directory

import (
	"context"
	"errors"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// A direct request saves a round trip when the PID is not cached. It goes straight to the
// identity's owner, which activates the identity and delivers the message. If the owner
// cannot do that promptly, it bounces the request unhandled, and the caller falls back to
// a lookup. All long waits therefore happen in lookups.

// MinDirectTimeout is the minimum timeout for a direct request. It leaves time for a lookup
// if the request is bounced late.
const MinDirectTimeout = 2 * activation.MaxStartDelay

// directTarget returns the destination of a direct request for id, or nil if the owner is
// unknown or the call needs a lookup first.
func (d *Directory) directTarget(id identity, key *CallKey) *actor.PID {
	if owner, ok := d.Owners.Route(id); ok && d.mayGoDirect(key, id.Kind, owner.Address) {
		return actor.NewPID(owner.Address, grains.Direct+id.Grain())
	}
	return nil
}

// TakeDirect runs on the owner. It accepts or bounces an incoming direct request for the actor with the given
// name. It returns false if that is not the name of a virtual actor.
func (d *Directory) TakeDirect(name string, e actor.Envelope) (taken bool) {
	grain := name[len(grains.Direct):]
	id, ok := activation.ParseGrain(grain)
	if !ok {
		return false
	}
	since := d.Table.Failures.Seq()
	needsKey := !activation.HasKey(e) && d.Deduplicates(id.Kind, d.System.Address()) // the lookup will tell the caller to add one
	if !needsKey && d.Table.Shed(id, e) {                                            // rejected because of overload
		return true
	}
	if needsKey || !d.attach(id, grain, since, e) {
		d.Table.Buffer.Bounce(id, []actor.Envelope{e}, activation.ErrBounced, since)
	}
	return true
}

// attach delivers e to the activation of id, creating it if necessary. The argument grain
// is the actor ID as the message spells it. attach returns false if it would have to wait.
func (d *Directory) attach(id identity, grain string, since activation.FailureSeq, e actor.Envelope) bool {
	entry, ok := d.Owners.TryAcquire(id, since)
	if !ok {
		return false
	}
	taken := entry.Activation.Attach(e) // attach before spawning, so that the caller is notified if the start fails
	if entry.New {
		entry.Activation.Spawn(grain)
		if entry.Activation.Eventual() {
			d.Owners.Confirm(id) // which ends it if the identity has moved meanwhile
		}
	}
	return taken
}

// DirectReply runs on the caller. It interprets the result of a direct request that was sent to the given PID.
// It also returns the PID of the activation, if the request reached one.
func (d *Directory) DirectReply(id identity, to *actor.PID, reply any, err error) (*actor.PID, any, error) {
	var failures activation.FailureSeq
	if refusal, ok := reply.(*clusterpb.LocateReply); ok { // the owner has replied instead of the actor
		reply = nil
		failures = activation.FailureSeq(refusal.GetFailures())
		_, err = d.decode(roster.Member{Address: to.Address}, id, refusal)
	}

	switch {
	case err != nil && d.Errors.IsFailed(err): // the actor failed to start
		d.Counters.Misses.Add(1)
		return nil, nil, err
	case errors.Is(err, actor.ErrPermanent):
		return to, nil, err
	case isBounce(err):
		return nil, nil, &BouncedError{by: to.Address, failures: failures}
	}

	d.Counters.Misses.Add(1)
	pid := actor.NewPID(to.Address, strings.TrimPrefix(to.ID, grains.Direct))
	epoch := d.Roster.View().Epoch
	if owner, ok := d.Owners.Route(id); ok && owner.Address == pid.Address {
		d.cache.Put(id, pid, epoch)
	}
	return pid, reply, err
}

// isBounce reports whether err means that a direct request reached no activation.
func isBounce(err error) bool {
	_, rejectedByActor := errors.AsType[*actor.RejectedError](err)
	_, wouldDeadlock := errors.AsType[*actor.CycleError](err)
	return errors.Is(err, actor.ErrNotDelivered) && !rejectedByActor && !wouldDeadlock
}

// BouncedError is [activation.ErrBounced] as the caller receives it. The lookup that follows
// carries it in its context, so that the lookup observes the failure of a start that was
// already in progress.
type BouncedError struct {
	by       string                // address of the member that bounced the request
	failures activation.FailureSeq // that member's activation.Failures.Seq at the time; 0 if unknown
}

func (*BouncedError) Error() string { return activation.ErrBounced.Error() }

// AddTo returns a context that carries e, or ctx itself if e does not say which starts had failed by then.
func (e *BouncedError) AddTo(ctx context.Context) context.Context {
	if e.failures == 0 {
		return ctx
	}
	return context.WithValue(ctx, bouncedKey{}, e)
}

type bouncedKey struct{}

func bouncedFrom(ctx context.Context) *BouncedError {
	e, _ := ctx.Value(bouncedKey{}).(*BouncedError)
	return e
}

// WaitingSince returns the moment at which the caller began
// waiting for an activation on this node.
func (d *Directory) WaitingSince(ctx context.Context) activation.FailureSeq {
	if bounced := bouncedFrom(ctx); bounced != nil && bounced.by == d.System.Address() {
		return bounced.failures
	}
	return d.Table.Failures.Seq()
}
