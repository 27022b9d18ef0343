// Package wiring is the exercise Wiring: connecting six parts into a member that is safe.
package wiring

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Call retries every error that wraps [actor.ErrNotDelivered], with exponential backoff and jitter.
func (m *Member) Call(ctx context.Context, id cluster.Identity, message string) (string, error) {
	for backoff := 10 * time.Millisecond; ; backoff = min(2*backoff, 500*time.Millisecond) {
		reply, err := m.attempt(ctx, id, message)
		if !errors.Is(err, actor.ErrNotDelivered) {
			return reply, err
		}

		pause, cancel := context.WithTimeout(ctx, backoff+rand.N(backoff))
		<-pause.Done()
		cancel()
		if ctx.Err() != nil {
			return "", errors.Join(ctx.Err(), err)
		}
	}
}

func (m *Member) attempt(ctx context.Context, id cluster.Identity, message string) (string, error) {
	if view := m.node.View(); view.Epoch > 0 && len(m.node.Hosts(view, id)) == 0 {
		return "", fmt.Errorf("call %s: %w", id, ErrUnknownKind)
	}
	pid, err := m.node.Locate(ctx, id) // it fails if there is no view yet
	if err != nil {
		return "", fmt.Errorf("%v: %w", err, actor.ErrNotDelivered) // the lookup's outcome is not the message's
	}

	reply, err := m.node.Send(ctx, pid, message)
	if err != nil && !errors.Is(err, actor.ErrNotDelivered) {
		return "", errors.Join(err, actor.ErrUnknownOutcome)
	}
	if reply.Refusal != "" {
		return "", fmt.Errorf("%s: %w", reply.Refusal, actor.ErrNotDelivered)
	}
	return reply.Message, err
}

func admit(s Standing, id cluster.Identity) error {
	if !s.Serves() {
		return errors.New("the lease has expired")
	}
	if owner, err := s.Owner(id); err != nil || owner.ID != s.Self().ID {
		return fmt.Errorf("this member does not own %s", id)
	}
	return s.Admit(id, true)
}

// Start starts an actor if this member may host it.
func (m *Member) Start(id cluster.Identity, start func() (*actor.PID, error)) (*actor.PID, error) {
	if err := m.Check(id); err != nil {
		return nil, fmt.Errorf("start %s: %w", id, err)
	}
	pid, err := start()
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", id, err)
	}
	return pid, nil
}

// Receive lets an actor handle a message if this member may host it.
func (m *Member) Receive(id cluster.Identity, receive func() string) (reply string, err error) {
	if err = m.Check(id); err == nil {
		reply = receive()
	}
	return reply, err
}
