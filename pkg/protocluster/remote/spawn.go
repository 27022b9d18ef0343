package remote

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// spawnerName is the id of the actor that spawns for other nodes.
const spawnerName = "remote"

// Instance names an actor to be spawned on a node.
type Instance struct {
	Address string // of the node
	Kind    string // one of those that the node has in Config.Kinds
	Name    string // of the actor; "" has the node pick one
}

// Spawn starts an actor on another node, or on this one, and returns its PID
// once the node has it. It fails with ErrForbidden if the node has no such kind
// for others, with actor.ErrNameTaken, or as any request does.
func (r *Remote) Spawn(ctx context.Context, i Instance) (*actor.PID, error) {
	to, request := actor.NewPID(i.Address, spawnerName), &remotepb.SpawnRequest{Kind: i.Kind, Name: i.Name}
	reply, err := actor.Ask[*remotepb.SpawnReply](ctx, r.system, to, request)
	if err != nil {
		return nil, fmt.Errorf("remote: spawn kind %.100q at %s: %w", i.Kind, i.Address, err)
	}
	return actor.NewPID(i.Address, reply.Id), nil
}

// claim starts the actor that answers Spawn, of which a system has one: a second
// Remote would take the first one's address away.
func (r *Remote) claim() (err error) {
	r.spawner, err = r.system.SpawnNamed(r.spawnerProps(), spawnerName)
	if errors.Is(err, actor.ErrNameTaken) {
		return fmt.Errorf("remote: the actor system already has a running Remote, or an actor with the reserved name %q;"+
			" stop that Remote, create another system with actor.NewSystem, or rename the actor: %w", spawnerName, err)
	}
	return err
}

// spawnerProps is the actor that answers Spawn.
func (r *Remote) spawnerProps() *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) {
		request, ok := ctx.Message().(*remotepb.SpawnRequest)
		if !ok {
			r.rejectMisaddressed(ctx)
			return
		}
		props := r.config.Kinds[request.Kind]
		if props == nil {
			ctx.Respond(wire.Fault(ErrForbidden, "kind %.100q may not be spawned at %s; it has %q, add it there with WithKinds",
				request.Kind, r.Address(), slices.Sorted(maps.Keys(r.config.Kinds))))
			return
		}
		pid, err := r.system.SpawnNamed(props, request.Name)
		if err != nil {
			ctx.Respond(err)
			return
		}
		ctx.Respond(&remotepb.SpawnReply{Id: pid.ID})
	})
}

// rejectMisaddressed rejects a message that reached the spawner but was meant for an
// application's actor of the same name.
func (r *Remote) rejectMisaddressed(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped:
		return
	}
	err := fmt.Errorf("remote: the actor name %q is reserved; give your actor another name: %w", spawnerName, actor.ErrPermanent)
	typ := fmt.Sprintf("%T", ctx.Message())
	if r.warnings.first("reserved " + typ) {
		r.system.Logger().Warn("remote: dropped a message sent to a reserved actor name", "type", typ, "cause", err)
	}
	r.system.Refuse(ctx.Self(), ctx.Envelope(), err)
}
