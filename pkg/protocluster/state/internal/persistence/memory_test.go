package persistence_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// These tests check that nothing but the stored data decides what the state in memory does.

type (
	agenda struct {
		Start   time.Time
		Last    *statefixture.Visits
		History []*statefixture.Visits
	}
	// An agendaEvent adds a visit if it has a start, and otherwise counts the last visit.
	agendaEvent struct{ Start time.Time }
)

func (a *agenda) apply(e *agendaEvent) {
	if e.Start.IsZero() {
		a.Last.N++
		return
	}
	a.Start, a.Last = e.Start, new(statefixture.Visits)
	a.History = append(a.History, a.Last)
}

func TestState_AnswersTheSameAfterAReload(t *testing.T) {
	offset := time.FixedZone("", 19800)
	modify := func(ctx actor.Context, e *agendaEvent) { state.Of[agenda](ctx).apply(e) }
	raise := func(ctx actor.Context, e *agendaEvent) { state.Raise(ctx, e) }
	save := func(ctx actor.Context, e *agendaEvent) {
		modify(ctx, e)
		assert.NoError(t, state.Save(ctx))
	}
	plain := func(manual bool) func() cluster.KindOption {
		return func() cluster.KindOption { return state.Keep(memory.New(), state.Type[agenda]{Manual: manual}) }
	}
	journal := func(every int) func() cluster.KindOption {
		return func() cluster.KindOption {
			return state.KeepJournal(memory.New(), state.Journal[agenda, agendaEvent]{Apply: (*agenda).apply, Every: every})
		}
	}
	for _, tt := range []struct {
		name   string
		option func() cluster.KindOption
		change func(actor.Context, *agendaEvent)
	}{
		{"state", plain(false), modify},
		{"manual", plain(true), save},
		{"events", journal(100), raise},
		{"snapshots", journal(2), raise},
	} {
		t.Run(tt.name, func(t *testing.T) {
			answers := func(reload bool) (all []string) {
				statefixture.RunScript(t, func(s statefixture.Script) {
					testkit.Advance(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute))) // a join takes a random time
					for _, start := range []time.Time{time.Date(2027, 3, 1, 9, 0, 0, 0, offset), {}, {}, time.Now(), {}, {}} {
						s.Do(func(ctx actor.Context) {
							tt.change(ctx, &agendaEvent{start})
							a := state.Of[agenda](ctx)
							due := a.Start.AddDate(0, 1, 0).Format(time.RFC3339)
							all = append(all, fmt.Sprint(due, *a.Last, *a.History[len(a.History)-1]))
						})
						if reload {
							s.Deactivate()
						} else {
							for range 8 { // as long, but without becoming idle
								testkit.Advance(time.Second)
								s.Do(nothing)
							}
						}
					}
				}, statefixture.Scripted(nil, tt.option()))
				return all
			}
			assert.Equal(t, answers(true), answers(false))
		})
	}
}

func TestState_KeepsThePointersOfAPendingContinuation(t *testing.T) {
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { state.Of[agenda](ctx).History = []*statefixture.Visits{{}} })
		s.Do(func(ctx actor.Context) {
			visit := state.Of[agenda](ctx).History[0]
			actor.Reenter(ctx, func(ctx context.Context) (bool, error) {
				return true, statefixture.Work(context.WithoutCancel(ctx), time.Second)
			},
				func(bool, error) { visit.N++ })
		})
		s.Do(func(ctx actor.Context) { a := state.Of[agenda](ctx); a.Last = a.History[0] })
		testkit.Advance(2 * time.Second)
		s.Do(func(ctx actor.Context) {
			a := state.Of[agenda](ctx)
			assert.Equal(s, 1, a.History[0].N)
			assert.NotSame(s, a.Last, a.History[0])
		})
	}, statefixture.Scripted(nil, state.Durable(memory.New(), state.Type[agenda]{})))
}

// afterASecond registers then as a continuation.
func afterASecond(ctx actor.Context, then func()) {
	work := func(ctx context.Context) (bool, error) {
		return true, statefixture.Work(context.WithoutCancel(ctx), time.Second)
	}
	actor.Reenter(ctx, work, func(bool, error) { then() })
}

func TestState_SeparatesReferencesOnceNoWaitingCallCanHoldThem(t *testing.T) {
	visit := func(ctx actor.Context) { state.Of[agenda](ctx).apply(&agendaEvent{Start: time.Now()}) }
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { afterASecond(ctx, func() {}) })
		s.Do(visit)
		s.Do(func(ctx actor.Context) { a := state.Of[agenda](ctx); assert.NotSame(s, a.Last, a.History[0]) })

		s.Do(func(ctx actor.Context) {
			visit(ctx)
			afterASecond(ctx, func() { state.Of[agenda](ctx).Last.N++ })
		})
		testkit.Advance(time.Second / 2)
		s.Do(func(ctx actor.Context) { state.Of[agenda](ctx).History[0].N++ })
		s.Do(func(ctx actor.Context) {
			last := state.Of[agenda](ctx).Last
			afterASecond(ctx, func() { last.N += 10 })
		})
		testkit.Advance(time.Second * 3 / 4)
		s.Do(func(ctx actor.Context) {
			assert.Equal(s, 1, state.Of[agenda](ctx).History[1].N, "the continuation's own references were still shared")
		})

		testkit.Advance(time.Second)
		s.Do(func(ctx actor.Context) {
			a := state.Of[agenda](ctx)
			assert.Equal(s, 11, a.Last.N, "the later call's change has reached the field from which it has its pointer")
			assert.NotSame(s, a.Last, a.History[1])
		})
	}, statefixture.Scripted(nil, state.Durable(memory.New(), state.Type[agenda]{})))
}

func TestState_SeparatingKeepsWhatAContinuationHolds(t *testing.T) {
	type (
		order struct {
			Billing, Shipping *string
			Paid              bool
		}
		shop struct {
			Open  *order
			List  []order
			Names map[string]*string
		}
	)
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) {
			sh := state.Of[shop](ctx)
			*sh = shop{Open: new(order), List: make([]order, 1), Names: map[string]*string{}}
			open, listed, names := sh.Open, &sh.List[0], sh.Names
			afterASecond(ctx, func() { open.Paid, listed.Paid, names["c"] = true, true, nil })
		})
		s.Do(func(ctx actor.Context) {
			sh, home := state.Of[shop](ctx), new("home")
			sh.Open.Billing, sh.Open.Shipping, sh.List[0].Billing = home, home, home
			sh.Names["a"], sh.Names["b"] = home, home
		})
		s.Do(func(ctx actor.Context) {
			sh := state.Of[shop](ctx)
			assert.NotSame(s, sh.Open.Billing, sh.Open.Shipping)
			assert.NotSame(s, sh.Open.Billing, sh.List[0].Billing)
			assert.NotSame(s, sh.Names["a"], sh.Names["b"])
		})
		testkit.Advance(2 * time.Second)
		s.Do(func(ctx actor.Context) {
			sh := state.Of[shop](ctx)
			assert.True(s, sh.Open.Paid)
			assert.True(s, sh.List[0].Paid)
			assert.Contains(s, sh.Names, "c")
		})
	}, statefixture.Scripted(nil, state.Durable(memory.New(), state.Type[shop]{})))
}

func TestReply_SharesNoMemoryWithTheState(t *testing.T) {
	type cart struct{ Items map[string]int }
	type view struct{ items map[string]int }
	for name, options := range map[string][]cluster.KindOption{
		"durable": {state.Durable(memory.New(), state.Type[cart]{})},
		"batches": {state.Durable(memory.New(), state.Type[cart]{}), state.BatchCommits()},
		"manual":  {state.Keep(memory.New(), state.Type[cart]{Manual: true})},
	} {
		kind := statefixture.Scripted(func(ctx actor.Context) {
			c := state.Of[cart](ctx)
			switch ctx.Message().(type) {
			case *actor.Started:
				c.Items = map[string]int{"tea": 1}
			case string:
				ctx.Respond(view{c.Items})
			case bool:
				actor.Reenter(ctx, func(context.Context) (bool, error) { return true, nil },
					func(bool, error) { ctx.Respond(view{c.Items}) })
			}
		}, options...)
		t.Run(name, func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				for _, message := range []any{"now", true, "now"} {
					reply, err := cluster.Request[view](t.Context(), c.Node(0).Cluster, statefixture.Ada(), message, cluster.Idempotent())
					require.NoError(t, err)
					assert.Equal(t, map[string]int{"tea": 1}, reply.items)
					clear(reply.items)
				}
			}, testkit.WithKinds(kind), testkit.WithSharedMessages())
		})
	}
}

// A sharingAccount replies with its state, from Transfer as a result and from Balance with Respond.
type sharingAccount struct{ bankpb.AccountGrain }

func (sharingAccount) Transfer(ctx grain.Context, _ *bankpb.TransferRequest) (*bankpb.Money, error) {
	state.Of[bankpb.Money](ctx).Cents++
	return state.Of[bankpb.Money](ctx), nil
}

func (sharingAccount) Balance(ctx grain.Context, _ *emptypb.Empty) (*bankpb.Money, error) {
	ctx.Respond(state.Of[bankpb.Money](ctx))
	return nil, grain.ErrLater
}

func TestReply_OfATypedGrainSharesNoMemoryWithTheState(t *testing.T) {
	for _, manual := range []bool{false, true} {
		kind := bankpb.NewAccountKind(func() bankpb.AccountGrain { return sharingAccount{} },
			state.Keep(memory.New(), state.Type[bankpb.Money]{Manual: manual}))
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			ada := bankpb.NewAccountGrainClient(c.Node(0).Cluster, "ada")
			result, err := ada.Transfer(t.Context(), nil)
			require.NoError(t, err)
			response, err := ada.Balance(t.Context(), nil)
			require.NoError(t, err)
			_, err = ada.Transfer(t.Context(), nil)
			require.NoError(t, err)
			assert.Equal(t, []int64{1, 1}, []int64{result.GetCents(), response.GetCents()})
		}, testkit.WithKinds(kind), testkit.WithSharedMessages())
	}
}
