// Package drain is the exercise Drain: shutting down a member gracefully.
package drain

import (
	"context"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Member is the member to drain. Its methods are safe for concurrent use, and return
// early with an error when ctx is done. Their errors already identify the step that
// failed.
type Member interface {
	// Cordon marks the member as leaving, and returns once the other members have seen
	// the change. After that, they place new activations elsewhere.
	Cordon(ctx context.Context) error
	// Activations returns the identities that are currently active on the member.
	Activations() []cluster.Identity
	// Stop stops an activation after it has handled its queued messages, and waits for it
	// to end.
	Stop(ctx context.Context, id cluster.Identity) error
	// Withdraw removes the member from the view.
	Withdraw(ctx context.Context) error
}

// Drainer gracefully removes one member from the cluster. It is safe for concurrent use.
type Drainer struct {
	member Member

	// Add your fields here.
}

// New returns a Drainer for member. It admits all activations until Drain is called.
func New(member Member) *Drainer { return &Drainer{member: member} }

// Admit returns nil if id may be activated on the member. Once Drain has been called, it
// returns an error that matches [actor.ErrNotDelivered], so that the caller retries
// elsewhere.
func (d *Drainer) Admit(id cluster.Identity) error {
	return todo.Error("4.8")
}

// Drain takes the member out of the cluster, so that no request is lost, no activation is
// left running and no identity is active twice. It runs every step even if an earlier one
// fails, and returns the joined errors. If ctx has a deadline, each step leaves time for
// the later ones.
//
// Drain is idempotent. A second call waits for the first and returns the same result, or
// returns ctx.Err() if its own ctx is done first.
func (d *Drainer) Drain(ctx context.Context) error {
	return todo.Error("4.8")
}
