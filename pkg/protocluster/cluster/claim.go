package cluster

import (
	"context"
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// claimName is the name of a no-op actor that marks an actor system as taken. Names are
// unique, so the node that spawns it owns the system.
const claimName = endpointName + "/node"

var (
	errNoSystem    = errors.New("cluster: the actor system is nil; pass the result of actor.NewSystem to New")
	errSystemInUse = errors.New("cluster: the actor system is in use by another node; create a new one with actor.NewSystem")
	errShutDown    = errors.New("cluster: the actor system has been shut down; create a new one with actor.NewSystem")
)

// claimSystem takes ownership of the actor system for the lifetime of this node.
func (c *Cluster) claimSystem() error {
	switch {
	case c.system == nil:
		return errNoSystem
	case c.claimed != nil:
		return nil
	}
	pid, err := c.system.SpawnNamed(actor.PropsFromFunc(func(actor.Context) {}), claimName)
	switch {
	case errors.Is(err, actor.ErrNameTaken):
		return errSystemInUse
	case errors.Is(err, actor.ErrStopped):
		return errShutDown
	}
	c.claimed = pid
	return err
}

// releaseSystem gives up ownership of the actor system, so that it can be claimed again.
func (c *Cluster) releaseSystem(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	err := c.system.StopAndWait(ctx, c.claimed)
	c.claimed = nil
	return err
}

// shutSystemDown shuts down the actor system, unless another node owns it.
func (c *Cluster) shutSystemDown(ctx context.Context) error {
	if err := c.claimSystem(); errors.Is(err, errNoSystem) || errors.Is(err, errSystemInUse) {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	return c.system.Shutdown(ctx)
}
