package state_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestKey_DoesNotStoreACancellation(t *testing.T) {
	for name, interrupt := range map[string]func(c *testkit.Cluster, host int){
		"deadline": func(*testkit.Cluster, int) {},
		"leave":    func(c *testkit.Cluster, host int) { _ = c.Node(host).Leave(context.Background()) },
		"lost lease": func(c *testkit.Cluster, host int) {
			c.Pause(host)
			testkit.Advance(10 * time.Second)
			c.Resume(host)
		},
	} {
		t.Run(name, func(t *testing.T) {
			kind := countings["state"].payer(func(ctx actor.Context) {
				<-ctx.Done()
				ctx.Respond(errBusy) // many clients don't wrap the context's error
			})
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				s := script{t, c.AddClient()}
				pay := func() error {
					ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
					defer cancel()
					_, err := s.node.Request(ctx, ada, "pay", cluster.WithIdempotencyKey("k"))
					return err
				}
				host, first := c.NodeOf(s.node, ada), make(chan error)
				go func() { first <- pay() }()
				testkit.Advance(100 * time.Millisecond)
				interrupt(c, host)
				t.Log("the first call returned", <-first)
				testkit.Advance(5 * time.Second)
				require.NoError(t, pay())
				assert.Equal(t, 1, s.count(ada.Identity))
			}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()))
		})
	}
}

func TestKey_StoresTheErrorOfAnActorThatStopsItself(t *testing.T) {
	runScript(t, func(s script) {
		for range 2 {
			_, err := s.node.Request(s.Context(), ada, "pay", cluster.WithIdempotencyKey("k"))
			require.ErrorContains(s, err, errBusy.Error())
		}
	}, countings["state"].payer(func(ctx actor.Context) {
		ctx.Stop(ctx.Self())
		ctx.Respond(errBusy)
	}))
}

// A call's own retry finds its key, although the retention has passed and the activation could not load all keys.
func TestKey_LastsAsLongAsItsCall(t *testing.T) {
	for name, key := range map[string]cluster.CallOption{"generated": nil, "own": cluster.WithIdempotencyKey("k")} {
		t.Run(name, func(t *testing.T) {
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				s := script{t, c.Add(cluster.WithKinds(countings["state"].payer(func(ctx actor.Context) {
					c.Network.Partition("10.0.0.1", "10.0.0.2")
					c.Network.Reset("10.0.0.1", "10.0.0.2")
					ctx.Respond(true)
				}, state.Deduplicate(time.Minute))))}
				for range 200 {
					s.count(ada.Identity)
				}
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
				defer cancel()
				far, done := c.AddClient(), make(chan error)
				go func() {
					_, err := far.Request(ctx, ada, "pay", key)
					done <- err
				}()
				s.deactivate()
				for i := range 90 { // keeps the next activation active, without keys
					require.NoError(t, s.try(func(actor.Context) {}, cluster.Idempotent()))
					if i == 0 {
						s.count(ada.Identity)
					}
					if i == 60 {
						c.Heal(0, 1)
					}
					testkit.Advance(2 * time.Second)
				}
				require.NoError(t, <-done)
				assert.Equal(t, 1, s.count(ada.Identity))
			})
		})
	}
}

// A handler makes the same call for two users, and in the other order when it runs again.
func TestKey_DerivedBelongsToItsPrincipal(t *testing.T) {
	store := memory.New()
	desk, users := desks(store), []string{"ann", "bob"}
	runScript(t, func(s script) {
		_, err := s.node.Request(s.Context(), ada, "visit", cluster.WithIdempotencyKey("k"))
		require.Error(s, err)
		got, err := s.node.Request(s.Context(), ada, "visit", cluster.WithIdempotencyKey("k"))
		require.NoError(s, err)
		assert.Equal(s, "bob:2 ann:1 ", got)
	}, desk, scripted(func(ctx actor.Context) {
		if ctx.Message() != "visit" {
			return
		}
		var replies []byte
		for _, user := range users {
			reply, _ := cluster.Request[string](cluster.ContextWithPrincipal(ctx, user), cluster.FromContext(ctx), desk.ID("1"), "visit")
			replies = fmt.Append(replies, reply, " ")
		}
		if users[0] == "ann" {
			users = []string{"bob", "ann"}
			panic("first run")
		}
		ctx.Respond(string(replies))
	}, state.Durable(store, state.Type[visits]{})))
}

func TestPost_HandlerSeesOnlySavedChanges(t *testing.T) {
	store := memory.New()
	var seen atomic.Int32
	runScript(t, func(s script) {
		s.do(func(ctx actor.Context) {
			state.Of[visits](ctx).N++
			for range 3 {
				state.Post(ctx, ada, "step")
			}
		})
		s.deactivate()
	}, scripted(func(ctx actor.Context) {
		if ctx.Message() == "step" {
			stored, _ := store.Load(ctx, ada, actor.Token{})
			assert.JSONEq(t, fmt.Sprintf(`{"N":%d}`, state.Of[visits](ctx).N), string(stored.State.JSON))
			state.Of[visits](ctx).N++
			seen.Add(1)
		}
	}, state.Durable(store, state.Type[visits]{})))
	assert.EqualValues(t, 3, seen.Load())
}

func TestPost_WaitsForAnIndexThatItQueries(t *testing.T) {
	var ready, done atomic.Bool
	runScript(t, func(s script) {
		s.do(func(ctx actor.Context) { state.Post(ctx, ada, "claim") })
		testkit.Advance(6 * time.Minute)
		ready.Store(true)
		testkit.Advance(2 * time.Minute)
		assert.True(s, done.Load())
	}, scripted(func(ctx actor.Context) {
		switch {
		case ctx.Message() != "claim":
		case ready.Load():
			done.Store(true)
			ctx.Respond(true)
		default:
			ctx.Respond(fmt.Errorf("find the owner: %w", state.ErrIndexNotReady))
		}
	}, state.Durable(memory.New(), state.Type[visits]{})))
}

func TestKey_DoesNotStoreAFailedQuery(t *testing.T) {
	down := memory.New()
	down.Down(errBusy)
	runScript(t, func(s script) {
		_, err := s.node.Request(s.Context(), ada, "pay", cluster.WithIdempotencyKey("k"))
		require.ErrorIs(s, err, errBusy)
		_, err = s.node.Request(s.Context(), ada, "pay", cluster.WithIdempotencyKey("k"))
		require.NoError(s, err)
	}, countings["state"].payer(func(ctx actor.Context) {
		_, err := state.List(ctx, down, ada.Kind, state.Type[visits]{}, state.Paging{})
		ctx.Send(ctx.Self(), "audit")
		ctx.Respond(err)
	}))
}
