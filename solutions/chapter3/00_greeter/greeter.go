// Package greeter is the exercise Remote greeter: calling an actor in another process with the library.
package greeter

import (
	"context"
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Hello requests a greeting.
type Hello struct{ Name string }

// Greeting is the reply to a Hello.
type Greeting struct {
	Text   string
	Number int // 1 for the greeter's first greeting
}

// Start registers the message types and starts a node for system, with all the other
// settings of config. Both processes call it. It returns an error if the node fails to start.
func Start(ctx context.Context, system *actor.System, config *remote.Config) (*remote.Remote, error) {
	node := remote.New(system, config.With(remote.WithTypes(Hello{}, Greeting{})))
	if err := node.Start(ctx); err != nil {
		return nil, err
	}
	return node, nil
}

// Greet sends one Hello to the actor named "greeter" on the node at address, and waits for
// the reply until ctx is done. If there is no reply, it returns or wraps the library's error.
func Greet(ctx context.Context, system *actor.System, address, name string) (Greeting, error) {
	pid := actor.NewPID(address, "greeter")
	return actor.Ask[Greeting](ctx, system, pid, Hello{Name: name})
}

// SafeToRetry reports whether an error from Greet proves that the greeter never handled the
// request, so that a retry can't count the same guest twice.
func SafeToRetry(err error) bool {
	return errors.Is(err, actor.ErrNotDelivered)
}
