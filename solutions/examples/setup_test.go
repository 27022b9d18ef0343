package examples

import (
	"context"
	"log/slog"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

var ctx = context.Background()

// newSystem returns an actor system that logs nothing, and a function that shuts it down.
func newSystem() (*actor.System, func()) {
	system := actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler)))
	return system, func() { check(system.Shutdown(ctx)) }
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
