// Command hello runs a single actor that replies with a greeting.
package main

import (
	"context"
	"fmt"
	"log"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

type greeter struct{}

func (greeter) Receive(ctx actor.Context) {
	if name, ok := ctx.Message().(string); ok {
		ctx.Respond("Hello, " + name + "!")
	}
}

func main() {
	system := actor.NewSystem()
	pid := system.Spawn(actor.PropsFromProducer(func() actor.Actor { return greeter{} }))
	greeting, err := system.Ask(context.Background(), pid, "Ann")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(greeting)
}
