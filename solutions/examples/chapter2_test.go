package examples

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	bank "github.com/protocluster/workshop/solutions/chapter2/00_bank"
)

func Example_lifecycle() {
	system, shutdown := newSystem()
	defer shutdown()

	pid := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			fmt.Println("started")
		case string:
			fmt.Println("handled", m)
		case *actor.Stopped:
			fmt.Println("stopped")
		}
	}))
	system.Send(pid, "hello")
	_ = system.PoisonAndWait(ctx, pid)
	// Output:
	// started
	// handled hello
	// stopped
}

type divider struct{ calls int }

func (d *divider) Receive(ctx actor.Context) {
	if by, ok := ctx.Message().(int); ok {
		d.calls++
		ctx.Respond(fmt.Sprintf("call %d: %d", d.calls, 100/by))
	}
}

func parent(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		ctx.Spawn(actor.PropsFromProducer(func() actor.Actor {
			return &divider{}
		}))
	case int:
		ctx.Forward(ctx.Children()[0]) // the child replies to the sender
	}
}

func Example_restart() {
	system, shutdown := newSystem()
	defer shutdown()

	pid := system.Spawn(actor.PropsFromFunc(parent))
	for _, by := range []int{4, 2, 0, 5} {
		reply, err := system.Ask(ctx, pid, by)
		if err != nil {
			reply = "failed"
		}
		fmt.Println(reply)
	}
	// Output:
	// call 1: 25
	// call 2: 50
	// failed
	// call 1: 20
}

func Example_watch() {
	system, shutdown := newSystem()
	defer shutdown()

	session := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			ctx.SetReceiveTimeout(10 * time.Millisecond)
		case *actor.ReceiveTimeout:
			ctx.Poison(ctx.Self())
		}
	}))

	ended := make(chan bool)
	system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.Watch(session)
		case *actor.Terminated:
			ended <- m.Who.Equal(session)
		}
	}))
	fmt.Println("the session has ended:", <-ended)
	// Output: the session has ended: true
}

type unluckyTeller struct{ total int }

func (u *unluckyTeller) Receive(ctx actor.Context) {
	switch d, ok := ctx.Message().(bank.Deposit); {
	case !ok:
	case d.Amount < 0:
		panic(bank.ErrInvalid)
	case d.Amount == 13:
		panic("unlucky")
	default:
		u.total += d.Amount
		ctx.Respond(u.total)
	}
}

func Example_bank() {
	system, shutdown := newSystem()
	defer shutdown()
	teller := actor.PropsFromProducer(func() actor.Actor { return &unluckyTeller{} })
	vault := system.Spawn(actor.PropsFromFunc(func(actor.Context) {}))

	pid, _ := bank.Open(system, teller, vault)
	for _, amount := range []int{10, -1, 5, 13, 5} {
		total, _ := system.Ask(ctx, pid, bank.Deposit{Amount: amount})
		fmt.Println("deposit", amount, "total", total)
	}
	// Output:
	// deposit 10 total 10
	// deposit -1 total <nil>
	// deposit 5 total 15
	// deposit 13 total <nil>
	// deposit 5 total 5
}
