// Package wiring is the naive stand-in for Wiring. It retries after every failure, and never asks whether it may host an actor.
package wiring

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// ErrUnknownKind is never returned.
var ErrUnknownKind = errors.New("no member hosts this kind")

// Node gives a [Member] access to Lookup and to the network.
type Node interface {
	Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error)
	Send(ctx context.Context, to *actor.PID, message string) (Reply, error)
}

// A Standing is ignored.
type Standing any

// A Reply is a member's answer to a message.
type Reply struct{ Refusal, Message string }

// A Member makes the decisions of one process.
type Member struct{ node Node }

// New returns the member that runs on node.
func New(node Node) *Member { return &Member{node: node} }

// Call sends the message until it gets a reply.
func (m *Member) Call(ctx context.Context, id cluster.Identity, message string) (string, error) {
	for {
		if pid, err := m.node.Locate(ctx, id); err == nil {
			if reply, err := m.node.Send(ctx, pid, message); err == nil && reply.Refusal == "" {
				return reply.Message, nil
			}
		}

		select {
		case <-time.After(250 * time.Millisecond):
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

// Check admits every identity.
func (*Member) Check(cluster.Identity) error { return nil }

// Start starts the actor.
func (*Member) Start(_ cluster.Identity, start func() (*actor.PID, error)) (*actor.PID, error) {
	return start()
}

// Receive lets the actor handle its message.
func (*Member) Receive(_ cluster.Identity, receive func() string) (string, error) {
	return receive(), nil
}
