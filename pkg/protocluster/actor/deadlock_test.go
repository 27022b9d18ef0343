package actor_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// A wait is one way for a handler to make a blocking request.
type wait struct {
	name string
	ask  func(ctx actor.Context, to *actor.PID, message any) (any, error)
}

var waits = []wait{
	{"Ask", func(ctx actor.Context, to *actor.PID, m any) (any, error) { return ctx.System().Ask(ctx, to, m) }},
	{"Ask with a derived context", func(ctx actor.Context, to *actor.PID, m any) (any, error) {
		within, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		return ctx.System().Ask(within, to, m)
	}},
	{"Result", func(ctx actor.Context, to *actor.PID, m any) (any, error) {
		return ctx.RequestFuture(to, m, time.Minute).Result()
	}},
	{"Result, later", func(ctx actor.Context, to *actor.PID, m any) (any, error) {
		f := ctx.RequestFuture(to, m, time.Minute)
		pass(time.Second)
		return f.Result()
	}},
}

// relay returns a message that makes a puppet call the first actor, which calls the next,
// and so on.
func relay(w wait, through ...*actor.PID) do {
	return func(ctx actor.Context) {
		if len(through) == 0 {
			ctx.Respond("the end")
			return
		}
		reply, err := w.ask(ctx, through[0], relay(w, through[1:]...))
		if err != nil {
			reply = err
		}
		ctx.Respond(reply)
	}
}

func TestCycle_FailsImmediatelyAndNamesActors(t *testing.T) {
	for _, w := range waits {
		t.Run(w.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, s *actor.System) {
				j := new(journal)
				props := j.puppet("")
				cart, user, other := spawn(t, s, nil, "grain/cart/1", props), spawn(t, s, nil, "grain/user/7", props), spawn(t, s, nil, "other", props)
				for _, row := range []struct {
					through []*actor.PID
					want    string
				}{
					{[]*actor.PID{cart}, "cart/1 → cart/1"},
					{[]*actor.PID{user, cart}, "cart/1 → user/7 → cart/1"},
					{[]*actor.PID{user, actor.NewPID("", other.ID), actor.NewPID("local", cart.ID)}, "cart/1 → user/7 → local/other → cart/1"},
					{[]*actor.PID{user, other, user}, "user/7 → local/other → user/7"},
				} {
					began := time.Now()
					_, err := s.Ask(t.Context(), cart, relay(w, row.through...))
					var cycle *actor.CycleError
					require.ErrorAs(t, err, &cycle)
					assert.Contains(t, err.Error(), "actor: deadlock: request cycle "+row.want+"; to break the cycle")
					assert.NotErrorIs(t, err, actor.ErrNotDelivered, "the first actor replied")
					assert.ErrorIs(t, cycle, actor.ErrNotDelivered)
					assert.Less(t, time.Since(began), time.Minute)
				}
				for _, pid := range []*actor.PID{cart, user, other} {
					reply, err := s.Ask(t.Context(), pid, relay(w))
					assert.NoError(t, err)
					assert.Equal(t, "the end", reply)
				}
			})
		})
	}
}

// A request that would have deadlocked is not handled later.
func TestCycle_IsNotExecuted(t *testing.T) {
	for _, w := range waits {
		bubble(t, func(t *testing.T, s *actor.System) {
			j := new(journal)
			a, b := s.Spawn(j.puppet("a")), s.Spawn(j.puppet("b"))
			j.take()
			_, err := s.Ask(t.Context(), a, do(func(ctx actor.Context) {
				_, err := w.ask(ctx, b, do(func(ctx actor.Context) {
					_, err := w.ask(ctx, a, "skipped")
					ctx.Respond(err)
				}))
				ctx.Respond(err)
			}))
			assert.Error(t, err)
			j.check(t, "")
		})
	}
}

// A caller that does not block may be called back.
func TestCycle_NonblockingIsAllowed(t *testing.T) {
	ask := waits[0].ask
	rows := []struct {
		name  string
		first func(ctx actor.Context, to *actor.PID, message any) // makes a request and responds
	}{
		{"ReenterAfter", func(ctx actor.Context, to *actor.PID, m any) {
			ctx.ReenterAfter(ctx.RequestFuture(to, m, time.Minute), func(v any, err error) { ctx.Respond(v) })
		}},
		{"ReenterAfter, then a slow handler", func(ctx actor.Context, to *actor.PID, m any) {
			ctx.ReenterAfter(ctx.RequestFuture(to, m, time.Minute), func(v any, err error) { ctx.Respond(v) })
			pass(time.Second)
		}},
		{"a goroutine with another context", func(ctx actor.Context, to *actor.PID, m any) {
			go func() {
				v, _ := ctx.System().Ask(context.Background(), to, m)
				ctx.Respond(v)
			}()
			pass(time.Second)
		}},
		{"a goroutine with the handler's context", func(ctx actor.Context, to *actor.PID, m any) {
			go func() {
				v, _ := ask(ctx, to, m)
				ctx.Respond(v)
			}()
			pass(time.Second)
		}},
		{"the caller has timed out", func(ctx actor.Context, to *actor.PID, m any) {
			_, err := ctx.System().Internal(hooks.Key{}).AskWith(ctx, time.Now().Add(time.Second), to, do(func(ctx actor.Context) {
				pass(2 * time.Second)
				m.(do)(ctx)
			}), nil)
			if err != nil {
				ctx.Respond("yes")
			}
		}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, s *actor.System) {
				j := new(journal)
				a, b := s.Spawn(j.puppet("a")), s.Spawn(j.puppet("b"))
				var back error
				reply, err := s.Ask(t.Context(), a, do(func(ctx actor.Context) {
					row.first(ctx, b, do(func(ctx actor.Context) {
						var v any
						v, back = s.Ask(context.WithoutCancel(ctx), a, do(func(ctx actor.Context) { ctx.Respond("yes") }))
						ctx.Respond(v)
					}))
				}))
				advance(time.Minute)
				assert.NoError(t, err)
				assert.NoError(t, back)
				assert.Equal(t, "yes", reply)
			})
		})
	}
}

// An actor that has replied may call its caller.
func TestCycle_RespondFirst(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		j := new(journal)
		a, b := s.Spawn(j.puppet("a")), s.Spawn(j.puppet("b"))
		asked := s.NewFuture(0)
		_, err := s.Ask(t.Context(), a, do(func(ctx actor.Context) {
			v, _ := ctx.System().Ask(ctx, b, do(func(ctx actor.Context) {
				ctx.Respond("first")
				v, err := ctx.System().Ask(ctx, a, do(func(ctx actor.Context) { ctx.Respond("second") }))
				assert.NoError(t, err)
				asked.Complete(v)
			}))
			ctx.Respond(v)
		}))
		assert.NoError(t, err)
		v, err := asked.Result()
		assert.NoError(t, err)
		assert.Equal(t, "second", v)
	})
}

// With arbitrary call chains, no request blocks for long and all actors end up idle.
func TestCycle_ArbitraryChains(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		j := new(journal)
		pids := make([]*actor.PID, 5)
		for i := range pids {
			pids[i] = s.Spawn(j.puppet(""))
		}
		for i := range 200 { // one at a time, since concurrent chains can deadlock undetected
			w, through := waits[i%len(waits)], []*actor.PID{}
			for n := i; n > 0; n /= 3 {
				through = append(through, pids[(i+n)%len(pids)])
			}
			began := time.Now()
			_, _ = s.Ask(t.Context(), pids[0], relay(w, through...))
			require.Less(t, time.Since(began), time.Minute, "%s, plan %d", w.name, i)
		}
		var free sync.WaitGroup
		for _, pid := range pids {
			free.Go(func() {
				_, err := s.Ask(t.Context(), pid, relay(waits[0]))
				assert.NoError(t, err)
			})
		}
		free.Wait()
		synctest.Wait()
	})
}

// A caller that triggers an activation waits for its *Started handler.
func TestCycle_OnBehalf(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		first := spawn(t, s, nil, "first", new(journal).puppet("first"))
		s.Internal(hooks.Key{}).HandleMissing("later", func(id string, e actor.Envelope) bool {
			_, err := s.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
				if _, ok := ctx.Message().(*actor.Started); ok {
					_, err := s.Ask(ctx, first, "hello")
					s.Send(e.Sender, err)
				}
			}, actor.Internal(hooks.Key{}).WithLifecycle(func(ctx actor.Context, next actor.ReceiveFunc) { next(actor.Internal(hooks.Key{}).OnBehalf(ctx, e)) })), id)
			return err == nil
		})
		began := time.Now()
		_, err := s.Ask(t.Context(), first, relay(waits[0], actor.NewPID("", "later")))
		assert.ErrorContains(t, err, "local/first → local/later → local/first")
		assert.Zero(t, time.Since(began))
	})
}
