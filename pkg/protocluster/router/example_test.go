package router_test

import (
	"context"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/router"
)

// This example spreads requests over a pool of two workers.
func Example() {
	ctx := context.Background()
	system := actor.NewSystem()
	defer func() { _ = system.Shutdown(ctx) }()

	worker := actor.PropsFromProducer(func() actor.Actor {
		handled := 0
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if word, ok := ctx.Message().(string); ok {
				handled++
				ctx.Respond(fmt.Sprintf("%s (job %d of this worker)", strings.ToUpper(word), handled))
			}
		})
	})
	pool := system.Spawn(router.NewPool(2, router.RoundRobin, worker))

	for _, word := range []string{"one", "two", "three"} {
		fmt.Println(actor.Ask[string](ctx, system, pool, word))
	}
	// Output:
	// ONE (job 1 of this worker) <nil>
	// TWO (job 1 of this worker) <nil>
	// THREE (job 2 of this worker) <nil>
}
