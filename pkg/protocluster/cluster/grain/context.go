package grain

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// Context is what a method knows of the call that it handles, and can do with it. As a
// context.Context it is done when the caller's deadline passes or the grain is to end.
//
// Besides what is here, Fence is the token that guards what the grain writes elsewhere,
// Header reads what came with the call, and Deadline is when the caller stops waiting.
type Context struct{ actor.Context } // no more: it fits into registers, with a grain and a request

// activation is what the cluster knows of a grain, under grains.ActivationKey.
type activation interface {
	Identity() cluster.Identity
	Cluster() *cluster.Cluster
	End() grains.End
	KeepActive() (release func())
}

func (c Context) activation() activation {
	a, _ := c.Value(grains.ActivationKey{}).(activation)
	return a
}

// Identity is whose activation the grain is.
func (c Context) Identity() cluster.Identity { return c.activation().Identity() }

// Cluster is the node that hosts the grain, for calls of others.
func (c Context) Cluster() *cluster.Cluster { return c.activation().Cluster() }
