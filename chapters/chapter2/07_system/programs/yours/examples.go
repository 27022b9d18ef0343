// Package programs contains the programs that an actor system must be able to run: the
// chapter's examples, a conformance suite, and three benchmarks. There are two copies of
// the package, in library and yours, which differ in one import. Start reading at
// examples.go, followed by conformance.go and load.go.
//
// The package starts no goroutines other than those of the actor system under test.
package programs

import (
	"context"
	"fmt"

	actor "github.com/protocluster/workshop/chapters/chapter2/07_system"
)

// Greeting sends two requests to a greeter and returns the second reply.
func Greeting(ctx context.Context, system *actor.System) (string, error) {
	pid, err := system.SpawnNamed(actor.PropsFromProducer(func() actor.Actor { return &greeter{} }), "greeter")
	if err != nil {
		return "", err
	}
	if _, err := system.Ask(ctx, pid, hello{"Ada"}); err != nil {
		return "", err
	}
	return actor.Ask[string](ctx, system, pid, hello{"Grace"})
}

type hello struct{ name string }

type greeter struct{ greeted int }

func (g *greeter) Receive(ctx actor.Context) {
	if m, ok := ctx.Message().(hello); ok {
		g.greeted++
		ctx.Respond(fmt.Sprintf("Hello, %s. You are number %d.", m.name, g.greeted))
	}
}

// Echo makes one actor send a request to another by PID, and returns the reply.
func Echo(ctx context.Context, system *actor.System) (string, error) {
	echo := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if text, ok := ctx.Message().(string); ok {
			ctx.Respond("echo of " + text)
		}
	}))
	came := make(chan string, 1)
	system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.Request(echo, "a message")
		case string:
			came <- m
		}
	}))
	select {
	case text := <-came:
		return text, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// Family runs a parent that forwards work to a child, which panics on one of the
// messages.
func Family(ctx context.Context, system *actor.System) (string, error) {
	child := actor.PropsFromProducer(func() actor.Actor { return &divider{} })
	parent := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			ctx.Spawn(child)
		case int:
			ctx.Forward(ctx.Children()[0])
		}
	}))
	first, err := system.Ask(ctx, parent, 4)
	if err != nil {
		return "", err
	}
	_, failure := system.Ask(ctx, parent, 0)
	last, err := system.Ask(ctx, parent, 5)
	return fmt.Sprintf("%v; failed: %t; %v", first, failure != nil, last), err
}

// divider divides 100 by each number it receives and counts the results. It panics on
// zero.
type divider struct{ done int }

func (d *divider) Receive(ctx actor.Context) {
	if by, ok := ctx.Message().(int); ok {
		result := 100 / by
		d.done++
		ctx.Respond(fmt.Sprintf("%d, number %d", result, d.done))
	}
}
