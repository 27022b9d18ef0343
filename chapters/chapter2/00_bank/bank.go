// Package bank is the exercise Bank: spawning, supervising and watching actors with the library.
package bank

import (
	"errors"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Deposit asks the bank to accept money. The reply comes from the teller.
type Deposit struct{ Amount int }

var (
	// ErrInvalid is the value that a teller panics with when it rejects an amount. The
	// teller's state is still intact.
	ErrInvalid = errors.New("bank: invalid amount")
	// ErrClosed is the bank's reply to a Deposit once its teller has stopped.
	ErrClosed = errors.New("bank: no teller")
)

// Open spawns an actor named "bank" and returns the result of the spawn. The bank has one
// child named "teller", created from the given Props, and stops when vault stops.
//
// A teller that panics with [ErrInvalid] is resumed. After any other panic it is restarted,
// at most three times in a minute.
func Open(system *actor.System, teller *actor.Props, vault *actor.PID) (*actor.PID, error) {
	return nil, todo.Error("2.0")
}

// bank is the actor that Open spawns.
type bank struct {
	// Add your fields here.
}

// Receive spawns the teller and watches the vault when the bank starts. It forwards each
// Deposit to the teller, or replies with [ErrClosed] if the teller has stopped.
func (b *bank) Receive(ctx actor.Context) {
	// Add your code here.
}
