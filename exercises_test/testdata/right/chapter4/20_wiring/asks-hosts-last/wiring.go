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

// A verdict is what an attempt means for its call.
type verdict struct {
	reply   string
	err     error
	isFinal bool
}

// Call repeats its attempt until one is final.
func (m *Member) Call(ctx context.Context, id cluster.Identity, message string) (string, error) {
	v := m.attempt(ctx, id, message)
	for !v.isFinal {
		select {
		case <-ctx.Done():
			return "", fmt.Errorf("%w after %v: %w", actor.ErrNotDelivered, v.err, ctx.Err())
		case <-time.After(10 * time.Millisecond):
			v = m.attempt(ctx, id, message)
		}
	}
	return v.reply, v.err
}

// attempt asks Hosts only to explain a lookup that has failed.
func (m *Member) attempt(ctx context.Context, id cluster.Identity, message string) verdict {
	pid, err := m.node.Locate(ctx, id)
	if err != nil {
		if view := m.node.View(); view.Epoch != 0 && len(m.node.Hosts(view, id)) == 0 {
			return verdict{err: ErrUnknownKind, isFinal: true}
		}
		return verdict{err: err}
	}

	reply, err := m.node.Send(ctx, pid, message)
	switch {
	case errors.Is(err, actor.ErrNotDelivered):
		return verdict{err: err}
	case err != nil:
		return verdict{err: errors.Join(actor.ErrUnknownOutcome, err), isFinal: true}
	case reply.Refusal != "":
		return verdict{err: errors.New(reply.Refusal)}
	}
	return verdict{reply: reply.Message, isFinal: true}
}

func admit(s Standing, id cluster.Identity) error {
	if err := s.Admit(id, s.Serves()); err != nil {
		return err
	}
	if owner, _ := s.Owner(id); owner.ID != s.Self().ID { // without an owner, the ID is empty
		return fmt.Errorf("%s belongs to %q", id, owner.ID)
	}
	return nil
}

// guarded calls f if m may host id.
func guarded[T any](m *Member, id cluster.Identity, f func() (T, error)) (result T, err error) {
	if err := m.Check(id); err != nil {
		return result, err
	}
	return f()
}

// Start starts an actor if this member may host it.
func (m *Member) Start(id cluster.Identity, start func() (*actor.PID, error)) (*actor.PID, error) {
	return guarded(m, id, start)
}

// Receive lets an actor handle a message if this member may host it.
func (m *Member) Receive(id cluster.Identity, receive func() string) (string, error) {
	return guarded(m, id, func() (string, error) { return receive(), nil })
}
