// Package eviction is the naive stand-in for Eviction. It never stops an actor.
package eviction

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Policy is ignored.
type Policy struct{ Idle, Sweep time.Duration }

// A Passivator tracks no actors.
type Passivator struct{}

// New returns a Passivator.
func New(Policy, func(cluster.Identity)) *Passivator { return &Passivator{} }

// Run makes no sweeps.
func (*Passivator) Run(context.Context) {}

// Started accepts every actor.
func (*Passivator) Started(cluster.Identity) error { return nil }

// Deliver holds no message.
func (*Passivator) Deliver(cluster.Identity, any) (held bool) { return false }

// Handled ignores a message.
func (*Passivator) Handled(cluster.Identity, any) {}

// Ended returns no messages.
func (*Passivator) Ended(cluster.Identity) (held []any) { return nil }
