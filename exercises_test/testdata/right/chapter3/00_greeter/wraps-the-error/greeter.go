// Package greeter is the exercise Remote greeter: calling an actor in another process with the library.
package greeter

import (
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

type Hello struct{ Name string }

type Greeting struct {
	Text   string
	Number int // 1 for the greeter's first greeting
}

func Start(ctx context.Context, system *actor.System, config *remote.Config) (*remote.Remote, error) {
	node := remote.New(system, config.With(remote.WithTypes(Hello{}, Greeting{})))
	return node, node.Start(ctx)
}

func Greet(ctx context.Context, system *actor.System, address, name string) (Greeting, error) {
	reply, err := system.Ask(ctx, actor.NewPID(address, "greeter"), Hello{Name: name})
	if greeting, ok := reply.(Greeting); ok {
		return greeting, nil
	}
	return Greeting{}, fmt.Errorf("greet %s at %s: %w", name, address, err)
}

func SafeToRetry(err error) bool {
	return errors.Is(err, actor.ErrNotDelivered)
}
