// Package bank is the exercise Bank: spawning, supervising and watching actors with the library.
package bank

import (
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

type Deposit struct{ Amount int }

var (
	ErrInvalid = errors.New("bank: invalid amount")
	ErrClosed  = errors.New("bank: no teller")
)

func Open(system *actor.System, teller *actor.Props, vault *actor.PID) (*actor.PID, error) {
	receive := func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.Watch(vault)
			_, _ = ctx.SpawnNamed(teller, "teller")
		case *actor.Terminated:
			if m.Who.Equal(vault) {
				ctx.Poison(ctx.Self())
			}
		case Deposit:
			if tellers := ctx.Children(); len(tellers) > 0 {
				ctx.Forward(tellers[0])
			} else {
				ctx.Respond(ErrClosed)
			}
		}
	}
	decide := func(reason error) actor.Directive {
		if errors.Is(reason, ErrInvalid) {
			return actor.DirectiveResume
		}
		return actor.DirectiveRestart
	}
	strategy := actor.Strategy{Decide: decide, MaxRestarts: 3, Within: time.Minute}
	return system.SpawnNamed(actor.PropsFromFunc(receive, actor.WithSupervisor(strategy)), "bank")
}
