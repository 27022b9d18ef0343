package directory

import (
	"context"
	"errors"
	"fmt"
	"unique"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Ask implements cluster.Host.Ask. The member calls Answer.
func (d *Directory) Ask(ctx context.Context, member roster.Member, id identity) (*actor.PID, error) {
	to := roster.Endpoint(member.Address)
	request := &clusterpb.LocateRequest{Grain: id.Grain(), Callers: activation.CallersFrom(ctx)}
	if bounced := bouncedFrom(ctx); bounced != nil && bounced.by == member.Address {
		request.Failures = bounced.failures
	}
	reply, err := actor.Ask[*clusterpb.LocateReply](ctx, d.System, to, request)
	switch {
	case errors.Is(err, remote.ErrTooLarge): // a retry would fail too
		return nil, fmt.Errorf("cluster: an identity of %d bytes does not fit in a message; use a shorter one: %w", len(id.Identity), err)
	case err != nil:
		return nil, d.Errors.Unanswered(member, err)
	}
	return d.decode(member, id, reply)
}

// decode converts a member's LocateReply into a PID or an error.
func (d *Directory) decode(member roster.Member, id identity, reply *clusterpb.LocateReply) (*actor.PID, error) {
	if reply.GetOutcome() != clusterpb.LocateReply_ACTIVE {
		return nil, d.Errors.Decode(member, id, reply)
	}
	// interned, so that all PIDs share one string that stays in the CPU cache
	address := unique.Make(reply.GetAddress()).Value()
	if reply.GetDeduplicates() && !d.Deduplicates(id.Kind, address) {
		d.keys.add(d.Roster.View(), id.Kind, address)
	}
	return id.At(address), nil
}

// Answer passes another node's lookup to the locator.
func (d *Directory) Answer(ctx context.Context, m *clusterpb.LocateRequest) *clusterpb.LocateReply {
	id, ok := activation.ParseGrain(m.GetGrain())
	if !ok {
		return &clusterpb.LocateReply{Outcome: clusterpb.LocateReply_FAILED, Reason: "invalid identity"}
	}
	bounced := &BouncedError{by: d.System.Address(), failures: m.GetFailures()}
	pid, err := d.Serve(bounced.In(activation.WithCallers(ctx, m.GetCallers())), id)
	if err != nil {
		return d.Errors.Encode(err)
	}
	return &clusterpb.LocateReply{Outcome: clusterpb.LocateReply_ACTIVE, Address: pid.Address,
		Deduplicates: d.Deduplicates(id.Kind, pid.Address)}
}
