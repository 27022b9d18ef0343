package programs

import (
	"context"
	"testing"

	actor "github.com/protocluster/workshop/chapters/chapter2/07_system"
)

// Load is a named benchmark.
type Load struct {
	Name string
	Run  func(b *testing.B)
}

// Loads returns the benchmarks.
func Loads() []Load {
	return []Load{{"send a message", sends}, {"request and reply", asks}, {"start and stop an actor", lives}}
}

// window is the number of messages to send before waiting for the actor to catch up, so
// that its mailbox never fills.
const window = 1000

func sends(b *testing.B) {
	b.Helper()
	system, handled := actor.NewSystem(), make(chan struct{}, 1)
	defer system.Shutdown(b.Context())
	n := 0
	pid := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(int); ok {
			if n++; n%window == 0 {
				handled <- struct{}{}
			}
		}
	}))
	b.ReportAllocs()
	b.ResetTimer()
	for sent := 1; sent <= b.N; sent++ {
		system.Send(pid, 1)
		if sent%window == 0 {
			<-handled
		}
	}
}

func asks(b *testing.B) {
	b.Helper()
	system := actor.NewSystem()
	defer system.Shutdown(b.Context())
	pid := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(int); ok {
			ctx.Respond(1)
		}
	}))
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	b.ReportAllocs()
	b.ResetTimer()
	for range b.N {
		if _, err := system.Ask(ctx, pid, 1); err != nil {
			b.Fatal(err)
		}
	}
}

func lives(b *testing.B) {
	b.Helper()
	system := actor.NewSystem()
	defer system.Shutdown(b.Context())
	nothing := actor.PropsFromFunc(func(actor.Context) {})
	b.ReportAllocs()
	b.ResetTimer()
	for range b.N {
		if err := system.StopAndWait(b.Context(), system.Spawn(nothing)); err != nil {
			b.Fatal(err)
		}
	}
}
