package cluster

import (
	"fmt"
	"reflect"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// This file warns about mistakes that would otherwise go unnoticed.

// warnEvery is the minimum interval between two warnings about the same mistake.
const warnEvery = time.Minute

// logStartFailure logs err, unless it is nil, and returns it. In protoactor-go,
// StartMember and StartClient have no result, so ported code tends to ignore it.
func (c *Cluster) logStartFailure(method string, err error) error {
	if err != nil && c.system != nil && c.startFailed.Allow(warnEvery) {
		c.system.Logger().Warn("cluster: "+method+" failed; check the error it returns before using this node", "error", err)
	}
	return err
}

// warnUnusedMethods warns, once per kind, if the actor has protoactor-go's
// lifecycle methods, which this package never calls.
func (k *hosted) warnUnusedMethods(ctx actor.Context) {
	if k.inspected.Load() || k.inspected.Swap(true) {
		return
	}
	k.private.Store(grains.IsPrivate(ctx.Actor()))
	warn := func(method reflect.Value, name, fix string) {
		if method.IsValid() {
			ctx.System().Logger().Warn("cluster: the cluster never calls "+name+"; "+fix+" instead",
				"kind", k.Name, "type", fmt.Sprintf("%T", ctx.Actor()))
		}
	}
	// Constant method names keep the linker's dead code elimination working.
	v := reflect.ValueOf(ctx.Actor())
	warn(v.MethodByName("Init"), "Init", "handle *actor.Started in Receive")
	warn(v.MethodByName("Terminate"), "Terminate", "handle *actor.Stopping in Receive")
	warn(v.MethodByName("ReceiveDefault"), "ReceiveDefault", "add a default case to Receive")
}

// rejectMisaddressed rejects an application message that was sent to the endpoint.
func (n *node) rejectMisaddressed(ctx actor.Context) {
	if isLifecycle(ctx.Message()) {
		return
	}
	err := fmt.Errorf("cluster: the actor name %q is reserved and does not accept %T; give your actor another name: %w",
		endpointName, ctx.Message(), actor.ErrPermanent)
	if n.misaddressed.Allow(warnEvery) {
		n.Logger().Warn("cluster: rejected a message sent to a reserved name", "error", err)
	}
	n.system.Refuse(ctx.Self(), ctx.Envelope(), err)
}
