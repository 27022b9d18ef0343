package examples

import (
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	greeter "github.com/protocluster/workshop/solutions/chapter3/00_greeter"
	remoteask "github.com/protocluster/workshop/solutions/chapter3/04_remoteask"
	once "github.com/protocluster/workshop/solutions/chapter3/05_once"
)

func Example_remoteGreeter() {
	system, shutdown := newSystem()
	defer shutdown()
	other, shutdownOther := newSystem()
	defer shutdownOther()
	server := must(greeter.Start(ctx, other, remote.Configure("127.0.0.1", 0)))
	defer func() { _ = server.Stop(ctx) }()
	address := must(other.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if hello, ok := ctx.Message().(greeter.Hello); ok {
			ctx.Respond(greeter.Greeting{Text: "Hello, " + hello.Name + "!", Number: 1})
		}
	}), "greeter")).Address

	node, _ := greeter.Start(ctx, system, remote.Configure("127.0.0.1", 0))
	defer func() { _ = node.Stop(ctx) }()
	fmt.Println(greeter.Greet(ctx, system, address, "Ann"))
	// Output: {Hello, Ann! 1} <nil>
}

func Example_remoteAsk() {
	var table *remoteask.Table
	table = remoteask.New(func(number uint64, message any) error {
		if message == "balance?" {
			go table.Reply(number, 100)
		} else {
			go table.Lost(errors.New("connection reset"))
		}
		return nil
	})
	fmt.Println(table.Ask(ctx, "balance?"))
	_, err := table.Ask(ctx, "pay 10")
	fmt.Println("unknown:", errors.Is(err, actor.ErrUnknownOutcome))
	// Output:
	// 100 <nil>
	// unknown: true
}

func Example_exactlyOnce() {
	w, balance := once.NewWindow(), 100
	pay := func(any) any { balance -= 10; return balance }
	one := once.Request{Client: "ann", Number: 1, Oldest: 1}
	two := once.Request{Client: "ann", Number: 2, Oldest: 2}
	fmt.Println(w.Handle(one, pay))
	fmt.Println(w.Handle(one, pay)) // a retry
	fmt.Println(w.Handle(two, pay))
	fmt.Println(w.Handle(one, pay)) // a very late copy
	// Output:
	// 90 <nil>
	// 90 <nil>
	// 80 <nil>
	// <nil> once: request expired
}
