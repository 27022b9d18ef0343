// Package first is the exercise First actor: an actor that greets callers and counts its greetings.
package first

import "github.com/protocluster/workshop/pkg/protocluster/actor"

// Hello requests a greeting.
type Hello struct{ Name string }

// Greeting is the reply to a Hello.
type Greeting struct {
	Text   string // for example, "Hello, Ann!"
	Number int    // 1 for the actor's first greeting, 2 for its second, and so on
}

// Greeter is the actor. Its fields hold its state.
type Greeter struct {
}

// Receive is called for one message at a time. It replies to each Hello with a Greeting.
func (g *Greeter) Receive(ctx actor.Context) {
	greet(0)(ctx)
}

// greet returns the behavior of a greeter that has already given that many greetings. It
// mutates nothing.
func greet(greetings int) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		if hello, ok := ctx.Message().(Hello); ok {
			ctx.Send(ctx.Sender(), Greeting{Text: "Hello, " + hello.Name + "!", Number: greetings + 1})
			ctx.Become(greet(greetings + 1))
		}
	}
}
