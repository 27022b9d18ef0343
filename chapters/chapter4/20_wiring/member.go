package wiring

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// retryInterval is a good pause between two attempts.
const retryInterval = 250 * time.Millisecond

// ErrUnknownKind means that no member hosts an identity's kind.
var ErrUnknownKind = errors.New("wiring: no member hosts this kind")

// Node gives a [Member] access to its parts and to the network. Its methods are safe for concurrent use.
type Node interface {
	// View returns the member's current view. Until the registry has first answered, it is empty and its epoch is 0.
	View() *cluster.View
	// Hosts is your kinds.Hosts, for the members of view and the kind of id.
	Hosts(view *cluster.View, id cluster.Identity) []cluster.Member
	// Locate is your Locator's Locate. It may have to ask another member, so it can fail with any error of the network.
	Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error)
	// Send sends a message to an actor once, and waits until its member replies, the connection fails or ctx is done.
	// If the error wraps [actor.ErrNotDelivered], the message never left. After any other error, the actor may have
	// handled it, or may still do so.
	Send(ctx context.Context, to *actor.PID, message string) (Reply, error)
	// Hold calls f with the member's standing, which can't change until f returns. It returns the result of f.
	Hold(f func(Standing) error) error
}

// A Standing is a member's view, lease and gate at one instant.
type Standing interface {
	// Self returns the local member.
	Self() cluster.Member
	// Owner is your placement.Owner, for the members of the current view.
	Owner(id cluster.Identity) (cluster.Member, error)
	// Serves is your Lease's Serves. It reports whether this member's lease is valid.
	Serves() bool
	// Admit is your Gate's Admit. The gate gets a valid lease if leased is true, and an expired one otherwise.
	Admit(id cluster.Identity, leased bool) error
}

// A Reply is a member's answer to a message.
type Reply struct {
	Refusal string // why the actor has not seen the message and never will, or "" if it has handled it
	Message string // the actor's reply, which may be empty
}

// refuse returns the refusal with the given reason.
func refuse(reason error) Reply { return Reply{Refusal: cmp.Or(reason.Error(), "no reason given")} }

// A Member makes the decisions of one process of the cluster. It is safe for concurrent use.
type Member struct{ node Node }

// New returns the member that runs on node.
func New(node Node) *Member { return &Member{node: node} }

// Check calls admit with the member's current standing. The mailbox calls it too, for as long as an actor is idle.
func (m *Member) Check(id cluster.Identity) error {
	return m.node.Hold(func(s Standing) error { return admit(s, id) })
}
