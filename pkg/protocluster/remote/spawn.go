package remote

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// spawnerName is the reserved ID of the actor that handles Spawn requests.
const spawnerName = "remote"

// An Instance describes an actor to spawn on a node.
type Instance struct {
	Address string // the node's address
	Kind    string // a key of that node's Config.Kinds
	Name    string // the actor's name; if empty, the node generates one
}

// Spawn starts an actor on another node, or on this one, and returns its PID. In addition
// to the usual request errors, it fails with [ErrForbidden] if the node does not offer
// the kind, and with [actor.ErrNameTaken] if the name is in use.
func (r *Remote) Spawn(ctx context.Context, i Instance) (*actor.PID, error) {
	to, request := actor.NewPID(i.Address, spawnerName), &remotepb.SpawnRequest{Kind: i.Kind, Name: i.Name}
	reply, err := actor.Ask[*remotepb.SpawnReply](ctx, r.system, to, request)
	if err != nil {
		return nil, fmt.Errorf("remote: spawn kind %.100q at %s: %w", i.Kind, i.Address, err)
	}
	return actor.NewPID(i.Address, reply.Id), nil
}

// startSpawner starts the spawner. Its fixed name also keeps a second Remote from taking over
// the system's address.
func (r *Remote) startSpawner() (err error) {
	r.spawner, err = r.system.SpawnNamed(r.spawnerProps(), spawnerName)
	if errors.Is(err, actor.ErrNameTaken) {
		return fmt.Errorf("remote: the actor system already has a running Remote, or an actor with the reserved name %q;"+
			" stop that Remote, create another system with actor.NewSystem, or rename the actor: %w", spawnerName, err)
	}
	return err
}

// spawnerProps returns the Props of the actor that handles Spawn requests.
func (r *Remote) spawnerProps() *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) {
		request, ok := ctx.Message().(*remotepb.SpawnRequest)
		if !ok {
			r.rejectMisaddressed(ctx)
			return
		}
		props := r.config.Kinds[request.Kind]
		if props == nil {
			ctx.Respond(wire.Fault(ErrForbidden, "kind %.100q may not be spawned on %s, which offers %q; add it there with WithKinds",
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
	r.system.Internal(hooks.Key{}).Refuse(ctx.Self(), ctx.Envelope(), err)
}
