package actor_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// The rejection of an actor's own request does not tell its caller that nothing was executed.
func TestRejectedError_PassedOn(t *testing.T) {
	busy := &actor.RejectedError{Reason: actor.ErrMailboxFull, RetryAfter: time.Second}
	for name, passOn := range map[string]func(ctx actor.Context, worker *actor.PID){
		"Respond": func(ctx actor.Context, worker *actor.PID) {
			_, err := ctx.System().Ask(ctx, worker, "work")
			ctx.Respond(err)
		},
		"PipeTo": func(ctx actor.Context, worker *actor.PID) { ctx.RequestFuture(worker, "work", 0).PipeTo(ctx.Sender()) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				system := actor.NewSystem()
				defer system.Shutdown(t.Context())
				onString := func(f func(ctx actor.Context)) *actor.PID {
					return system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
						if _, ok := ctx.Message().(string); ok {
							f(ctx)
						}
					}))
				}
				worker := onString(func(ctx actor.Context) { ctx.Respond(busy) })
				_, err := system.Ask(t.Context(), worker, "work")
				require.ErrorIs(t, err, busy)
				require.ErrorIs(t, err, actor.ErrNotDelivered)

				_, err = system.Ask(t.Context(), onString(func(ctx actor.Context) { passOn(ctx, worker) }), "work")
				require.ErrorIs(t, err, busy)
				require.NotErrorIs(t, err, actor.ErrNotDelivered)
			})
		})
	}
}
