// Package bank is the exercise Bank: spawning, supervising and watching actors with the library.
package bank

import (
	"errors"
	"time"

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
	props := actor.PropsFromProducer(
		func() actor.Actor { return &bank{tellerProps: teller, vault: vault} },
		actor.WithSupervisor(actor.Strategy{Decide: decide, MaxRestarts: 3, Within: time.Minute}),
	)
	return system.SpawnNamed(props, "bank")
}

// decide chooses the directive for a teller that has panicked.
func decide(reason error) actor.Directive {
	if errors.Is(reason, ErrInvalid) {
		return actor.DirectiveResume
	}
	return actor.DirectiveRestart
}

// bank is the actor that Open spawns.
type bank struct {
	tellerProps *actor.Props
	teller      *actor.PID // nil if there is no teller
	vault       *actor.PID
}

// Receive spawns the teller and watches the vault when the bank starts. It forwards each
// Deposit to the teller, or replies with [ErrClosed] if the teller has stopped.
func (b *bank) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		b.teller, _ = ctx.SpawnNamed(b.tellerProps, "teller") // on failure, the bank has no teller
		ctx.Watch(b.vault)
	case Deposit:
		if b.teller == nil {
			ctx.Respond(ErrClosed)
			return
		}
		ctx.Forward(b.teller)
	case *actor.Terminated:
		if m.Who.Equal(b.vault) {
			ctx.Stop(ctx.Self())
			return
		}
		b.teller = nil
	}
}
