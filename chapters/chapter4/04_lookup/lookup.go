// Package lookup is the exercise Lookup: finding an identity's actor, or activating it exactly
// once.
package lookup

import (
	"context"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Node gives a [Locator] access to its member. Its methods are safe for concurrent use.
type Node interface {
	// Self returns the local member.
	Self() cluster.Member
	// Owner returns the member that should host id.
	Owner(id cluster.Identity) (cluster.Member, error)
	// Start starts a new actor for id on every call. It blocks until the actor has
	// started, which may take a long time, or until ctx is done.
	Start(ctx context.Context, id cluster.Identity) (*actor.PID, error)
	// Ask calls Serve for id on the Locator of member m.
	Ask(ctx context.Context, m cluster.Member, id cluster.Identity) (*actor.PID, error)
}

// Locator finds or activates actors on behalf of one member. It runs each call to
// Node.Start on a new goroutine. It is safe for concurrent use.
type Locator struct {
	node Node
	// Add your fields here.
}

// New returns a Locator with no activations.
func New(node Node) *Locator {
	// Add your code here.
	return &Locator{node: node}
}

// Locate returns the PID of id's actor, starting it on its owner if necessary. It blocks
// until the PID is known or ctx is done.
func (l *Locator) Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	return nil, todo.Error("4.4")
}

// Serve handles another member's call to Node.Ask. If this member owns id, Serve behaves
// like Locate. Otherwise it returns a [*cluster.MovedError] that names the owner.
func (l *Locator) Serve(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	return nil, todo.Error("4.4")
}

// Ended records that pid, an actor of id, has stopped. It removes that actor, but never a
// newer one. It may be called before Node.Start has returned pid.
func (l *Locator) Ended(id cluster.Identity, pid *actor.PID) {
	// Add your code here.
}
