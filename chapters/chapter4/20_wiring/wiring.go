// Package wiring is the exercise Wiring: connecting six parts into a member that is safe.
package wiring

import (
	"context"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Call delivers a message to the actor of id at most once, and returns its reply. After a refusal, it pauses and
// makes another attempt. If ctx is done first, the error wraps ctx.Err() and [actor.ErrNotDelivered].
// An error from attempt ends the call.
func (m *Member) Call(ctx context.Context, id cluster.Identity, message string) (string, error) {
	return "", todo.Error("4.20")
}

// attempt locates the actor of id and sends it the message. It reports every failure that is safe to retry as a refusal.
// Its error is [ErrUnknownKind], or wraps both [actor.ErrUnknownOutcome] and the error of Node.Send.
func (m *Member) attempt(ctx context.Context, id cluster.Identity, message string) (Reply, error) {
	return Reply{}, todo.Error("4.20")
}

// admit returns nil if this member may host id: it is the owner, its lease is valid, and the gate admits id.
// Otherwise, it returns the reason.
func admit(s Standing, id cluster.Identity) error {
	// Replace this code, which admits everything.
	return nil
}

// Start is called when Lookup needs a new actor for id. If this member may host id, it calls start and returns
// its results. Otherwise, it returns the reason.
func (m *Member) Start(id cluster.Identity, start func() (*actor.PID, error)) (*actor.PID, error) {
	// Replace this code, which never asks.
	return start()
}

// Receive is called when a message for id reaches the front of its mailbox. If this member may host id, it calls
// receive and returns the actor's reply. Otherwise, it returns the reason, and the mailbox stops the actor and
// refuses its messages, including this one.
func (m *Member) Receive(id cluster.Identity, receive func() string) (string, error) {
	// Replace this code, which never asks.
	return receive(), nil
}
