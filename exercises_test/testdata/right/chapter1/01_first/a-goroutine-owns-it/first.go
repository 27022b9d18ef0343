// Package first is the exercise First actor: an actor that greets callers and counts its greetings.
package first

import (
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Hello requests a greeting.
type Hello struct{ Name string }

// Greeting is the reply to a Hello.
type Greeting struct {
	Text   string // for example, "Hello, Ann!"
	Number int    // 1 for the actor's first greeting, 2 for its second, and so on
}

// Greeter is the actor. Its fields hold its state.
type Greeter struct {
	numbers chan int // delivers the next greeting number; fed by the goroutine that owns the count
	done    chan struct{}
}

// Receive is called for one message at a time. It replies to each Hello with a Greeting.
func (g *Greeter) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		g.numbers, g.done = make(chan int), make(chan struct{})
		go count(g.numbers, g.done)
	case Hello:
		ctx.Respond(Greeting{Text: fmt.Sprintf("Hello, %s!", m.Name), Number: <-g.numbers})
	case *actor.Stopped:
		close(g.done)
	}
}

// count sends consecutive numbers until done is closed.
func count(numbers chan<- int, done <-chan struct{}) {
	for n := 1; ; n++ {
		select {
		case numbers <- n:
		case <-done:
			return
		}
	}
}
