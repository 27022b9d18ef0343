// Package counter is the exercise Counter: a bank of counters that needs no lock.
package counter

import (
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Add adds N to the named counter, which starts at 0. The reply is the counter's new
// value, as an int.
type Add struct {
	Name string
	N    int
}

// Counts requests all counters. The reply is a map[string]int that the caller may keep
// and modify.
type Counts struct{}

// Pour adds all of this bank's counters to another bank and leaves this bank empty. It
// has no reply.
type Pour struct{ Into *actor.PID }

// Bank is an actor that holds named counters.
type Bank struct {
	// Add your fields here.
}

// New returns an empty bank.
func New() *Bank {
	// Add your code here.
	return &Bank{}
}

// Receive handles Add, Counts and Pour messages.
func (b *Bank) Receive(ctx actor.Context) {
	// Add your code here.
	switch ctx.Message().(type) {
	case Add, Counts, Pour: // Replace this with one case per message type.
		ctx.Respond(todo.Error("1.2"))
	}
}
