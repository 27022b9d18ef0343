// Package wiring is the exercise Wiring: connecting six parts into a member that is safe.
package wiring

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Call delivers a message to the actor of id at most once, and returns its reply. After a refusal, it pauses and
// makes another attempt. If ctx is done first, the error wraps ctx.Err() and [actor.ErrNotDelivered].
// An error from attempt ends the call.
func (m *Member) Call(ctx context.Context, id cluster.Identity, message string) (string, error) {
	for {
		reply, err := m.attempt(ctx, id, message)
		if err != nil {
			return "", err
		}
		if reply.Refusal == "" {
			return reply.Message, nil
		}

		select {
		case <-time.After(retryInterval):
		case <-ctx.Done():
			return "", fmt.Errorf("%w: %s (%w)", ctx.Err(), reply.Refusal, actor.ErrNotDelivered)
		}
	}
}

// attempt locates the actor of id and sends it the message. It reports every failure that is safe to retry as a refusal.
// Its error is [ErrUnknownKind], or wraps both [actor.ErrUnknownOutcome] and the error of Node.Send.
func (m *Member) attempt(ctx context.Context, id cluster.Identity, message string) (Reply, error) {
	view := m.node.View()
	if view.Epoch == 0 {
		return Reply{Refusal: "this member has no view yet"}, nil
	}
	if len(m.node.Hosts(view, id)) == 0 {
		return Reply{}, ErrUnknownKind
	}

	pid, err := m.node.Locate(ctx, id)
	if err != nil {
		return refuse(err), nil // a lookup doesn't carry the message
	}

	reply, err := m.node.Send(ctx, pid, message)
	switch {
	case errors.Is(err, actor.ErrNotDelivered):
		return refuse(err), nil
	case err != nil:
		return Reply{}, fmt.Errorf("%w (%w)", err, actor.ErrUnknownOutcome)
	}
	return reply, nil
}

// admit returns nil if this member may host id: it is the owner, its lease is valid, and the gate admits id.
// Otherwise, it returns the reason.
func admit(s Standing, id cluster.Identity) error {
	owner, err := s.Owner(id)
	if err != nil {
		return err
	}
	if owner.Address != s.Self().Address {
		return &cluster.MovedError{ID: id, Owner: owner}
	}
	return s.Admit(id, s.Serves())
}

// Start is called when Lookup needs a new actor for id. If this member may host id, it calls start and returns
// its results. Otherwise, it returns the reason.
func (m *Member) Start(id cluster.Identity, start func() (*actor.PID, error)) (*actor.PID, error) {
	if err := m.Check(id); err != nil {
		return nil, err
	}
	return start()
}

// Receive is called when a message for id reaches the front of its mailbox. If this member may host id, it calls
// receive and returns the actor's reply. Otherwise, it returns the reason, and the mailbox stops the actor and
// refuses its messages, including this one.
func (m *Member) Receive(id cluster.Identity, receive func() string) (string, error) {
	if err := m.Check(id); err != nil {
		return "", err
	}
	return receive(), nil
}
