package state_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/typepb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestDurable_Options(t *testing.T) {
	store, props := memory.New(), actor.PropsFromFunc(func(actor.Context) {})
	durable := state.Durable(store, state.Type[statefixture.Visits]{})
	for _, row := range []struct {
		name   string
		opts   []cluster.KindOption
		idle   time.Duration
		active int
		err    string
	}{
		{"defaults", []cluster.KindOption{durable}, 10 * time.Minute, 10_000, ""},
		{"later options", []cluster.KindOption{durable, cluster.WithIdleTimeout(0), cluster.WithMaxActive(5), state.BatchCommits()}, 0, 5, ""},
		{"earlier options", []cluster.KindOption{cluster.WithIdleTimeout(time.Hour), durable}, time.Hour, 10_000, ""},
		{"with Keep", []cluster.KindOption{durable, state.Keep(store, state.Type[statefixture.Visits]{})}, 0, 0, "state.Durable includes such an option"},
		{"manual", []cluster.KindOption{state.Durable(store, state.Type[statefixture.Visits]{Manual: true})}, 0, 0, "cannot use state.Durable with Type.Manual"},
		{"no store", []cluster.KindOption{state.Durable(nil, state.Type[statefixture.Visits]{})}, 0, 0, "the store is nil"},
		{"no type", []cluster.KindOption{state.Durable(store, nil)}, 0, 0, "passes nil to state.Durable"},
	} {
		t.Run(row.name, func(t *testing.T) {
			k := cluster.NewKind("desk", props, row.opts...)
			if err := k.Validate(); row.err != "" {
				require.ErrorContains(t, err, row.err)
				assert.NotContains(t, err.Error(), "\n", "one mistake gives one error")
				return
			}
			require.NoError(t, k.Validate())
			assert.Equal(t, []any{row.idle, row.active}, []any{k.IdleTimeout, k.MaxActive})
		})
	}
}

// fields returns a kind whose state is a protobuf message with an enum.
func fields(opts ...cluster.KindOption) cluster.Kind {
	return cluster.NewKind("field", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message() {
		case "add":
			f := state.Of[typepb.Field](ctx)
			f.Kind, f.Number = typepb.Field_TYPE_BOOL, f.GetNumber()+1
		case "erase":
			state.Erase(ctx)
		case "post":
			state.Post(ctx, cluster.Identity{Kind: "field", Identity: "receiver"}, "fail")
			if err := state.Save(ctx); err != nil { // the kind may be Manual
				ctx.Respond(err)
				return
			}
		case "fail":
			ctx.Respond(errors.New("the provider is down"))
			return
		case "read":
			state.ReadOnly(ctx)
		default:
			return
		}
		ctx.Respond(int(state.Of[typepb.Field](ctx).GetNumber()))
	}), opts...)
}

func askField(t *testing.T, node *testkit.Node, identity, message string) any {
	t.Helper()
	reply, err := cluster.Request[any](t.Context(), node.Cluster, cluster.Identity{Kind: "field", Identity: identity}, message)
	require.NoError(t, err)
	return reply
}

func fieldRecord(t *testing.T, store state.Store, identity string) driver.Record {
	t.Helper()
	r, err := store.Load(t.Context(), cluster.Identity{Kind: "field", Identity: identity}, actor.Token{})
	require.NoError(t, err)
	return r
}

func TestWithRetries_OverridesTheDefault(t *testing.T) {
	for _, manual := range []bool{false, true} {
		for _, parks := range []bool{false, true} {
			t.Run(fmt.Sprintf("manual=%t/overridden=%t", manual, parks), func(t *testing.T) {
				store := memory.New()
				opts := []cluster.KindOption{state.Keep(store, state.Type[typepb.Field]{Manual: manual})}
				if parks {
					opts = append(opts, state.WithRetries(state.RetryPolicy{For: time.Minute}))
				}
				testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
					askField(t, c.Node(0), "sender", "post")
					testkit.Advance(7 * time.Minute)
					parked, err := store.Parked(t.Context(), 1)
					require.NoError(t, err)
					assert.Equal(t, parks, len(parked) == 1)
				}, testkit.WithKinds(fields(opts...)))
			})
		}
	}
}

// hasRecord reports whether the store has a row for an identity that a strict kind has activated.
func hasRecord(t *testing.T, store state.Store, identity string) bool {
	t.Helper()
	_, err := store.Load(t.Context(), cluster.Identity{Kind: "field", Identity: identity}, actor.Token{Counter: 1})
	return errors.Is(err, state.ErrStale)
}

func TestDurable_DeletesEmptyRecords(t *testing.T) {
	for _, row := range []struct {
		name             string
		durable, deletes bool
		consistency      cluster.KindOption
	}{
		{"strict", true, true, cluster.Strict()},
		{"eventual", true, false, cluster.Eventual()},
		{"Keep", false, false, cluster.Strict()},
	} {
		t.Run(row.name, func(t *testing.T) {
			store := memory.New()
			durable := state.Keep(store, state.Type[typepb.Field]{})
			if row.durable {
				durable = state.Durable(store, state.Type[typepb.Field]{})
			}
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				for identity, messages := range map[string][]string{"kept": {"add"}, "erased": {"add", "erase"}, "read": {"read"}} {
					for _, message := range messages {
						askField(t, c.Node(0), identity, message)
					}
				}
				restartAfter := func(i int, d time.Duration) {
					c.Leave(i)
					testkit.Advance(d)
					c.Add()
					testkit.Advance(2 * time.Minute)
				}
				restartAfter(0, 23*time.Hour)
				assert.EqualValues(t, 2, fieldRecord(t, store, "erased").Version, "deleted too early")
				restartAfter(1, time.Hour)
				assert.Equal(t, row.deletes, fieldRecord(t, store, "erased").Version == 0)
				if row.name != "eventual" { // whose reads leave no row
					assert.Equal(t, !row.deletes, hasRecord(t, store, "read"))
				}
				assert.Equal(t, 2, askField(t, c.Node(2), "kept", "add"))
				assert.Equal(t, 1, askField(t, c.Node(2), "erased", "add"))
			}, testkit.WithKinds(fields(durable, row.consistency)), testkit.WithLookup(partition.New()))
		})
	}
}

func TestKeep_RetriesForAWeek(t *testing.T) {
	const week = 7 * 24 * time.Hour
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		askField(t, c.Node(0), "sender", "post")
		testkit.Advance(time.Second)
		posted := time.Now()
		parkedAfter := func(d time.Duration) []driver.Message {
			c.Skip(time.Until(posted.Add(d)))
			testkit.Advance(10 * time.Second)
			parked, err := store.Parked(t.Context(), 1)
			require.NoError(t, err)
			return parked
		}
		assert.Empty(t, parkedAfter(week-time.Hour))
		assert.Len(t, parkedAfter(week), 1)
	}, testkit.WithKinds(fields(state.Keep(store, state.Type[typepb.Field]{}))))
}
