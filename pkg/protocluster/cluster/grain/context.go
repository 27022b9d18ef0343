package grain

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// Context gives a grain's method access to the current call. As a [context.Context], it
// is done when the caller's deadline passes or the grain is stopping.
//
// Useful methods of the embedded [actor.Context] include Header, which returns a header
// sent by the caller; Deadline, which reports when the caller stops waiting; and Fence,
// which returns the fencing token for writes to external systems.
type Context struct{ actor.Context } // No other fields, so that it fits in registers along with a grain and a request.

func (c Context) activation() *activation.Activation {
	a, _ := c.Value(grains.ActivationKey{}).(*activation.Activation)
	return a
}

// Identity returns the grain's kind and identity.
func (c Context) Identity() cluster.Identity { return cluster.Identity(c.activation().ID) }

// Cluster returns the node that hosts the grain. Use it to call other grains.
func (c Context) Cluster() *cluster.Cluster { return c.activation().Host().(*cluster.Cluster) }
