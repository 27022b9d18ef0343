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

// Call makes an attempt whenever its timer fires, and none once ctx is done.
func (m *Member) Call(ctx context.Context, id cluster.Identity, message string) (string, error) {
	timer := time.NewTimer(0)
	defer timer.Stop()

	for ; ; timer.Reset(time.Second) {
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
		if err := ctx.Err(); err != nil {
			return "", errors.Join(err, actor.ErrNotDelivered)
		}

		view := m.node.View()
		if view.Epoch == 0 {
			continue
		}
		if len(m.node.Hosts(view, id)) == 0 {
			return "", errors.Join(ErrUnknownKind, actor.ErrNotDelivered)
		}
		pid, err := m.node.Locate(ctx, id)
		if err != nil || ctx.Err() != nil {
			continue
		}

		switch reply, err := m.node.Send(ctx, pid, message); {
		case err == nil && reply.Refusal == "":
			return reply.Message, nil
		case err != nil && !errors.Is(err, actor.ErrNotDelivered):
			return "", fmt.Errorf("%w: %w", actor.ErrUnknownOutcome, err)
		}
	}
}

// admit asks every part, and reports all their objections.
func admit(s Standing, id cluster.Identity) error {
	owner, err := s.Owner(id)
	if err == nil && owner.ID != s.Self().ID {
		err = &cluster.MovedError{ID: id, Owner: owner}
	}
	return errors.Join(err, s.Admit(id, s.Serves()))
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
