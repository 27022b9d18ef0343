// Package first is the exercise First actor: an actor that greets callers and counts its greetings.
package first

import (
	"sync"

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
	mu        sync.Mutex
	greetings int // guarded by mu
}

// Receive is called for one message at a time. It replies to each Hello with a Greeting.
func (g *Greeter) Receive(ctx actor.Context) {
	hello, ok := ctx.Message().(Hello)
	if !ok {
		return // ignore other messages, such as the notification that the actor has started
	}
	go func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.greetings++
		ctx.Respond(Greeting{Text: "Hello, " + hello.Name + "!", Number: g.greetings})
	}()
}
