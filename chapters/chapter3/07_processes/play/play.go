// Package play contains the scenarios that run on both your transport and the library's:
// a small conformance suite, and a ping-pong between two processes in which one is killed
// while the other is watching.
//
// [First] starts the second process and returns after it has exited. The only goroutines
// are those of the nodes, which are stopped too. Start reading at play.go, followed by
// cases.go and processes.go.
package play

import (
	"context"
	"errors"

	processes "github.com/protocluster/workshop/chapters/chapter3/07_processes"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Node is the API that both transports share.
type Node interface {
	Start(ctx context.Context) error
	Stop(ctx context.Context) error
	Address() string
	Spawn(ctx context.Context, i remote.Instance) (*actor.PID, error)
}

// Maker creates a Node for an actor system.
type Maker func(system *actor.System, config *remote.Config) Node

// Yours creates a Node from your solutions.
func Yours(system *actor.System, config *remote.Config) Node { return processes.New(system, config) }

// Library creates a Node with package remote.
func Library(system *actor.System, config *remote.Config) Node { return remote.New(system, config) }

// Place is a node together with its actor system.
type Place struct {
	Node
	System *actor.System
}

// Open creates and starts a Place.
func Open(ctx context.Context, maker Maker, system *actor.System, config *remote.Config) (*Place, error) {
	p := &Place{maker(system, config), system}
	return p, p.Start(ctx)
}

// Close stops the node and shuts down its actor system.
func (p *Place) Close(ctx context.Context) error {
	return errors.Join(p.Stop(ctx), p.System.Shutdown(ctx))
}
