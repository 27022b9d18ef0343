// Command hello runs your solution to the Remote greeter exercise. Without a name, it hosts the greeter.
// With a name, it greets that process once a second.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"time"

	greeter "github.com/protocluster/workshop/chapters/chapter3/00_greeter"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// counter is the greeter from the First actor exercise.
type counter struct{ greetings int }

func (c *counter) Receive(ctx actor.Context) {
	if hello, ok := ctx.Message().(greeter.Hello); ok {
		c.greetings++
		fmt.Println("greeting", c.greetings, "goes to", hello.Name)
		ctx.Respond(greeter.Greeting{Text: "Hello, " + hello.Name + "!", Number: c.greetings})
	}
}

func main() {
	port := flag.Int("port", 8090, "the port of the process that hosts the greeter")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	system := actor.NewSystem()
	run := serve
	if flag.NArg() > 0 {
		run = greet
	}
	if err := run(ctx, system, *port); err != nil {
		log.Fatal(err)
	}
}

// serve hosts the greeter. It exits without saying goodbye, as a crashed process would.
func serve(ctx context.Context, system *actor.System, port int) error {
	if _, err := system.SpawnNamed(actor.PropsFromProducer(func() actor.Actor { return &counter{} }), "greeter"); err != nil {
		return err
	}
	node, err := greeter.Start(ctx, system, remote.Configure("127.0.0.1", port))
	if err != nil {
		return err
	}
	fmt.Printf("process %d hosts the greeter at %s\n", os.Getpid(), node.Address())
	<-ctx.Done()
	return nil
}

// greet sends a Hello every second, from a node on any free port.
func greet(ctx context.Context, system *actor.System, port int) error {
	if _, err := greeter.Start(ctx, system, remote.Configure("127.0.0.1", 0)); err != nil {
		return err
	}
	for tick := time.Tick(time.Second); ctx.Err() == nil; <-tick {
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		greeting, err := greeter.Greet(attempt, system, fmt.Sprint("127.0.0.1:", port), flag.Arg(0))
		cancel()
		if err != nil {
			fmt.Printf("safe to retry: %t (%v)\n", greeter.SafeToRetry(err), err)
			continue
		}
		fmt.Printf("%s You are number %d.\n", greeting.Text, greeting.Number)
	}
	return nil
}
