//go:build integration

package integration_test

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// loanKind is a kind whose actors have one reminder and record how late it was delivered.
const loanKind = "loan"

// lend schedules a loan's reminder at a Unix time in milliseconds.
type lend struct{ DueMs int64 }

// loan is the persistent state of a loan.
type loan struct {
	LateMs int64 // delay of the first delivery that was saved
	Times  int
}

func loans(store state.Store) cluster.Kind {
	return cluster.NewKind(loanKind, actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *lend:
			state.Remind(ctx, state.Reminder{Name: "interest", At: time.UnixMilli(m.DueMs)})
			ctx.Respond(&entered{})
		case *state.Reminder:
			l := state.Of[loan](ctx)
			if l.Times++; l.Times == 1 {
				l.LateMs = time.Since(m.At).Milliseconds()
			}
		}
	}), state.Keep(store, state.Type[loan]{}), state.SafeToRepeat(), cluster.WithIdleTimeout(10*time.Second))
}
