package cluster

import (
	"context"
	"errors"
	"fmt"
	"unique"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// endpointName is the name of the actor through which nodes exchange cluster messages.
const endpointName = "cluster"

// Ask implements Host.
func (n *node) Ask(ctx context.Context, member Member, id Identity) (*actor.PID, error) {
	to := actor.NewPID(member.Address, endpointName)
	request := &clusterpb.LocateRequest{Grain: id.grain(), Callers: callersFrom(ctx)}
	if bounced := bouncedFrom(ctx); bounced != nil && bounced.by == member.Address {
		request.Failures = bounced.failures
	}
	reply, err := actor.Ask[*clusterpb.LocateReply](ctx, n.system, to, request)
	switch {
	case errors.Is(err, remote.ErrTooLarge): // a retry would fail too
		return nil, fmt.Errorf("cluster: an identity of %d bytes does not fit in a message; use a shorter one: %w", len(id.Identity), err)
	case err != nil:
		return nil, &UnansweredError{Member: member, Err: err}
	}
	return n.decodeLocateReply(member, id, reply)
}

// decodeLocateReply converts a member's LocateReply into a PID or an error.
func (n *node) decodeLocateReply(member Member, id Identity, reply *clusterpb.LocateReply) (*actor.PID, error) {
	switch reply.GetOutcome() {
	case clusterpb.LocateReply_ACTIVE:
		// interned, so that all PIDs share one string that stays in the CPU cache
		address := unique.Make(reply.GetAddress()).Value()
		if reply.GetDeduplicates() && !n.deduplicates(id.Kind, address) {
			n.keys.add(n.View(), id.Kind, address)
		}
		return actor.NewPID(address, id.grain()), nil
	case clusterpb.LocateReply_MOVED:
		owner := Member{ID: reply.GetOwner(), Address: reply.GetAddress()}
		return nil, &MovedError{ID: id, Owner: owner, Epoch: reply.GetEpoch()}
	case clusterpb.LocateReply_FAILED:
		cause := n.remote.Types().UnpackReason(reply.GetFailure())
		if cause == nil {
			cause = errors.New(reply.GetReason())
		}
		return nil, &ActivationError{ID: id, Err: fmt.Errorf("on %s: %w", member.Address, cause)}
	default:
		return nil, &UnansweredError{Member: member, Err: errors.New(reply.GetReason())}
	}
}

// receive handles messages from other nodes. Slow requests are answered asynchronously.
func (n *node) receive(ctx actor.Context) {
	from := ""
	if sender := ctx.Sender(); sender != nil {
		from = sender.Address
	}
	switch m := ctx.Message().(type) {
	case *clusterpb.LocateRequest:
		bounced := &bouncedError{by: n.system.Address(), failures: m.GetFailures()}
		n.answer(ctx, func(ctx context.Context) any {
			return n.serve(bounced.in(withCallers(ctx, m.GetCallers())), m.GetGrain())
		})
	case *clusterpb.ReleaseRequest:
		n.answer(ctx, func(ctx context.Context) any {
			if m.GetHeir() != "" {
				return n.eventualHandoff.release(ctx, m, from)
			}
			stamp := sealedview.Stamp{Epoch: m.GetEpoch(), Seal: m.GetSeal()}
			return &clusterpb.ReleaseReply{Released: n.releaseStrict(ctx, m.GetGrain(), stamp)}
		})
	case *clusterpb.Retiring:
		n.answer(ctx, func(ctx context.Context) any {
			n.recordDeparture(ctx, m.GetMember(), from)
			return m
		})
	case *clusterpb.Missed:
		n.answer(ctx, func(ctx context.Context) any { return n.absences.missed(ctx, m) })
	case *clusterpb.ContractRequest:
		ctx.Respond(n.contracts(m.GetKinds()))
	case *clusterpb.GossipRequest:
		n.absences.Hear()
		ctx.Respond(n.gossip.Tell(n.Self().ID, n.load()))
	case *clusterpb.Gossip:
		n.absences.Hear()
		n.gossip.Hear(m, n.acceptsGossip)
	default:
		n.rejectMisaddressed(ctx)
	}
}

// answer runs f on a new goroutine and responds with its result.
func (n *node) answer(ctx actor.Context, f func(ctx context.Context) any) {
	work := func(task context.Context) {
		if deadline, ok := ctx.Deadline(); ok {
			var cancel context.CancelFunc
			task, cancel = context.WithDeadline(task, deadline)
			defer cancel()
		}
		ctx.Respond(f(task))
	}
	if n.tasks.Go("answer", work) == nil {
		ctx.Respond(&actor.RejectedError{Reason: fmt.Errorf("%w: %w", actor.ErrNotDelivered, ErrClosed)})
	}
}

// serve passes another node's lookup to the locator.
func (n *node) serve(ctx context.Context, grain string) *clusterpb.LocateReply {
	id, ok := parseGrain(grain)
	if !ok {
		return &clusterpb.LocateReply{Outcome: clusterpb.LocateReply_FAILED, Reason: "invalid identity"}
	}
	pid, err := n.locator.Serve(ctx, id)
	if err == nil {
		return &clusterpb.LocateReply{Outcome: clusterpb.LocateReply_ACTIVE, Address: pid.Address,
			Deduplicates: n.deduplicates(id.Kind, pid.Address)}
	}
	return n.refusal(err)
}

// refusal encodes for another node why an identity was not activated.
func (n *node) refusal(err error) *clusterpb.LocateReply {
	if moved, ok := errors.AsType[*MovedError](err); ok {
		owner := moved.Owner
		return &clusterpb.LocateReply{Outcome: clusterpb.LocateReply_MOVED, Owner: owner.ID, Address: owner.Address, Epoch: moved.Epoch}
	}
	if failed, ok := errors.AsType[*ActivationError](err); ok {
		failure := n.remote.Types().PackReason(failed.Err)
		return &clusterpb.LocateReply{Outcome: clusterpb.LocateReply_FAILED, Reason: failed.Err.Error(), Failure: failure}
	}
	return &clusterpb.LocateReply{Outcome: clusterpb.LocateReply_REFUSED, Reason: err.Error()}
}
