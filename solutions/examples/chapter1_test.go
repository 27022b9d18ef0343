package examples

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	first "github.com/protocluster/workshop/solutions/chapter1/01_first"
	counter "github.com/protocluster/workshop/solutions/chapter1/02_counter"
	mailbox "github.com/protocluster/workshop/solutions/chapter1/03_mailbox"
	ask "github.com/protocluster/workshop/solutions/chapter1/04_ask"
)

func Example_firstActor() {
	system, shutdown := newSystem()
	defer shutdown()

	pid := system.Spawn(actor.PropsFromProducer(func() actor.Actor {
		return &first.Greeter{}
	}))
	fmt.Println(system.Ask(ctx, pid, first.Hello{Name: "Ann"}))
	fmt.Println(system.Ask(ctx, pid, first.Hello{Name: "Bob"}))
	// Output:
	// {Hello, Ann! 1} <nil>
	// {Hello, Bob! 2} <nil>
}

func Example_counter() {
	system, shutdown := newSystem()
	defer shutdown()
	props := actor.PropsFromProducer(func() actor.Actor { return counter.New() })

	till, safe := system.Spawn(props), system.Spawn(props) // two banks
	fmt.Println(system.Ask(ctx, till, counter.Add{Name: "tea", N: 2}))
	system.Send(till, counter.Pour{Into: safe})
	fmt.Println(system.Ask(ctx, till, counter.Counts{}))
	fmt.Println(system.Ask(ctx, safe, counter.Counts{}))
	// Output:
	// 2 <nil>
	// map[] <nil>
	// map[tea:2] <nil>
}

func Example_mailbox() {
	m := mailbox.New(2)
	fmt.Println(m.Post("a"), m.Post("b"), m.Post("c"))
	m.Close()
	fmt.Println(m.Post("d"))
	m.Run(func(message any) { fmt.Println("handled", message) })
	// Output:
	// <nil> <nil> mailbox: full
	// mailbox: closed
	// handled a
	// handled b
}

func Example_nonBlockingSend() {
	seats := make(chan string, 1) // has room for one value
	for _, guest := range []string{"Ann", "Bob"} {
		select {
		case seats <- guest:
			fmt.Println(guest, "sits down")
		default:
			fmt.Println("no room for", guest)
		}
	}
	// Output:
	// Ann sits down
	// no room for Bob
}

func Example_ask() {
	post := func(message any) error { // stands in for an actor
		if r := message.(*ask.Request); r.Message == "tea?" {
			r.Reply("yes")
		}
		return nil
	}
	fmt.Println(ask.Ask(ctx, post, "tea?"))

	brief, cancel := context.WithTimeout(ctx, time.Millisecond)
	defer cancel()
	fmt.Println(ask.Ask(brief, post, "milk?"))
	// Output:
	// yes <nil>
	// <nil> context deadline exceeded
}
