package directory

import (
	"errors"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file has both sides of a direct request, which saves the round trip of a lookup when the caller has no cached PID:
//
//  1. The caller computes the identity's owner, and sends the request itself there (directTarget).
//  2. The owner activates the identity if necessary, and delivers the request (TakeDirect).
//  3. The caller gets the actor's reply, and caches the PID (DirectReply).
//
// If the owner cannot activate the identity promptly, it bounces the request: it returns it unhandled. The caller then makes a lookup,
// and sends the request again. All long waits, such as for a handoff, therefore happen in lookups.

// MinDirectTimeout is the shortest timeout with which a request may be direct. The owner can keep the request for up to
// activation.MaxStartDelay before it bounces it, and the lookup that follows needs time too.
const MinDirectTimeout = 2 * activation.MaxStartDelay

// directTarget runs on the caller. It returns the PID to which to send a direct request for id. That PID has the owner's address, and
// the actor's ID behind the prefix grains.Direct. No actor has such a name, so the owner passes the request to TakeDirect.
//
// It returns nil if the owner is unknown, or if the caller has yet to learn from a lookup whether the owner honors idempotency keys.
func (d *Directory) directTarget(id identity, key *CallKey) *actor.PID {
	owner, isKnown := d.Owners.Route(id)
	if !isKnown || !d.mayGoDirect(key, id.Kind, owner.Address) {
		return nil
	}
	return actor.NewPID(owner.Address, grains.Direct+id.Grain())
}

// TakeDirect runs on the owner, for a request that has arrived for a name with the prefix grains.Direct. It delivers, rejects or bounces
// the request. It returns false, and does none of those, if the rest of the name is not the ID of a virtual actor.
func (d *Directory) TakeDirect(name string, request actor.Envelope) (taken bool) {
	actorID := name[len(grains.Direct):]
	id, ok := activation.ParseGrain(actorID)
	if !ok {
		return false
	}

	// This marks the moment at which the caller began to wait, and a bounce carries it back. If a start fails from now on, the
	// caller's lookup gets the error of that start, instead of starting the actor again.
	waitingSince := d.Table.Failures.Seq()

	if !d.serveDirect(id, actorID, waitingSince, request) {
		d.Table.Buffer.Bounce(id, []actor.Envelope{request}, activation.ErrBounced, waitingSince)
	}
	return true
}

// serveDirect passes request to the activation of id, which it creates if necessary, or rejects the request because of overload.
// It returns false if it has done neither, and the request must be bounced.
func (d *Directory) serveDirect(id identity, actorID string, waitingSince activation.FailureSeq, request actor.Envelope) bool {
	// A request to a kind that deduplicates needs an idempotency key. The reply to a lookup tells the caller to add one.
	if !activation.HasKey(request) && d.Deduplicates(id.Kind, d.System.Address()) {
		return false
	}

	// An overloaded member rejects a request that would start another activation.
	if rejected := d.Table.Shed(id, request); rejected {
		return true
	}

	entry, ok := d.Owners.TryAcquire(id, waitingSince)
	if !ok { // the identity belongs elsewhere, or its activation would have to wait
		return false
	}

	// The request is attached before a new actor is spawned, so that its caller is told if the start fails.
	attached := entry.Activation.Attach(request)
	if entry.New {
		entry.Activation.Spawn(actorID)
		if entry.Activation.Eventual() {
			d.Owners.Confirm(id) // stops the new activation if a view has moved the identity meanwhile
		}
	}
	return attached
}

// DirectReply runs on the caller. It takes the reply and the error of a direct request that was sent to target, and returns them in
// the form that they would have after a lookup. Its first result is the PID that the request has gone to, or nil if the request was
// bounced or the actor failed to start. After a bounce, the error is a [*BouncedError].
func (d *Directory) DirectReply(id identity, target *actor.PID, reply any, err error) (*actor.PID, any, error) {
	// If the request has reached no actor, the owner itself replies with the reason, in the form of a reply to a lookup.
	var waitingSince activation.FailureSeq
	if refusal, ok := reply.(*clusterpb.LocateReply); ok {
		reply = nil
		waitingSince = activation.FailureSeq(refusal.GetFailures())
		_, err = d.decode(roster.Member{Address: target.Address}, id, refusal)
	}

	switch {
	case err != nil && d.Errors.IsFailed(err): // the actor failed to start
		d.Counters.Misses.Add(1)
		return nil, nil, err
	case errors.Is(err, actor.ErrPermanent): // a lookup would not help, as when the message is too large to send
		return target, nil, err
	case isBounce(err): // the lookup that follows counts the miss in the PID cache
		return nil, nil, &BouncedError{by: target.Address, waitingSince: waitingSince}
	}

	// The request has reached the activation, or may have. Its PID is target without the prefix.
	d.Counters.Misses.Add(1)
	pid := actor.NewPID(target.Address, strings.TrimPrefix(target.ID, grains.Direct))

	// A cached PID is valid for one view. The epoch is read before the owner, so that a view which moves the identity in between
	// invalidates the entry.
	epoch := d.Roster.View().Epoch
	if owner, ok := d.Owners.Route(id); ok && owner.Address == pid.Address {
		d.cache.Put(id, pid, epoch)
	}
	return pid, reply, err
}

// isBounce reports whether the caller should follow err, the error of a direct request, with a lookup. That is so whenever the request
// was not delivered, unless it was rejected, as in an overload, or would cause a deadlock.
func isBounce(err error) bool {
	_, rejected := errors.AsType[*actor.RejectedError](err)
	_, wouldDeadlock := errors.AsType[*actor.CycleError](err)
	return errors.Is(err, actor.ErrNotDelivered) && !rejected && !wouldDeadlock
}
