package grain_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// One option makes a transfer safe under every fault.
func TestDurable_TransfersOnceUnderFaults_Slow(t *testing.T) {
	var store state.Store
	testkit.Explore(t, testkit.Scenario{
		Runs:  exploredRuns(t),
		Kinds: func(s state.Store) []cluster.Kind { store = s; return banktest.Accounts(banktest.Account{})(s) },
		Run: func(ctx context.Context, client *cluster.Cluster) error {
			retry := func(call func() error) error {
				for call() != nil && ctx.Err() == nil {
					testkit.Advance(time.Second)
				}
				return ctx.Err()
			}
			ada := bankpb.NewAccountGrainClient(client, "ada")
			return cmp.Or(retry(func() error {
				_, err := ada.Credit(ctx, &bankpb.Money{Cents: 10}, cluster.WithIdempotencyKey("open"))
				return err
			}), retry(func() error {
				_, err := ada.Transfer(cluster.ContextWithPrincipal(ctx, "ada"), &bankpb.TransferRequest{To: "bob", Cents: 3}, cluster.WithIdempotencyKey("pay"))
				return err
			}))
		},
		Check: func(context.Context, *cluster.Cluster) error {
			if ada, bob := banktest.SavingsOf(t, store, "ada"), banktest.SavingsOf(t, store, "bob"); ada.Cents != 7 || bob.Cents != 3 || bob.Steps[0][0] != '|' {
				return fmt.Errorf("ada has %v and bob has %v, want 7, and 3 without a principal", ada, bob)
			}
			return nil
		},
	})
}

func TestRunGrain(t *testing.T) {
	testkit.RunGrain(t, banktest.Accounts(banktest.Account{}), bankpb.AccountGrainID("ada"), func(t *testing.T, g *testkit.Grain[banktest.Savings]) {
		ada := bankpb.NewAccountGrainClient(g.Node, "ada")
		assert.Equal(t, &banktest.Savings{}, g.State())
		g.SetState(&banktest.Savings{Cents: 10, Steps: []string{"first"}})
		before := g.State()
		before.Steps[0] = "changed by the test"

		_, err := ada.Transfer(t.Context(), &bankpb.TransferRequest{To: "ada", Cents: 11})
		assert.Equal(t, codes.FailedPrecondition, status.Code(err))
		assert.Empty(t, g.Posted())

		_, err = ada.Transfer(t.Context(), &bankpb.TransferRequest{To: "ada", Cents: 3})
		require.NoError(t, err)
		testkit.Advance(time.Minute)
		assert.Equal(t, &banktest.Savings{Cents: 7, Steps: []string{"first"}}, g.State(), "the message is held")
		posted := g.Posted()
		require.Len(t, posted, 1)
		assert.Equal(t, testkit.Post{To: bankpb.AccountGrainID("ada"), Method: "Credit", Message: posted[0].Message}, posted[0])

		_, err = ada.Credit(cluster.ContextWithPrincipal(t.Context(), "ada"), posted[0].Message.(*bankpb.Money))
		require.NoError(t, err)
		assert.EqualValues(t, 10, g.State().Cents)
		assert.Regexp(t, `^\|.+`, g.State().Steps[1], "it has a message ID and no principal")

		g.SetState(nil)
		assert.Equal(t, &banktest.Savings{}, g.State())
	})
}

func TestRunGrain_SetsTheStateOfAJournal(t *testing.T) {
	kinds := func(store state.Store) []cluster.Kind {
		return []cluster.Kind{cluster.NewKind("log", actor.PropsFromFunc(func(ctx actor.Context) {
			if n, ok := ctx.Message().(int64); ok {
				state.Raise(ctx, &n)
				ctx.Respond(true)
			}
		}), state.Durable(store, state.Journal[banktest.Savings, int64]{Apply: func(s *banktest.Savings, n *int64) { s.Cents += *n }}))}
	}
	id := cluster.Identity{Kind: "log", Identity: "1"}
	testkit.RunGrain(t, kinds, id, func(t *testing.T, g *testkit.Grain[banktest.Savings]) {
		for _, start := range []int64{10, 0, 20} {
			g.SetState(&banktest.Savings{Cents: start})
			_, err := cluster.Request[bool](t.Context(), g.Node, id, int64(5))
			require.NoError(t, err)
			assert.Equal(t, start+5, g.State().Cents)
		}
	})
}

// fees schedules a fee of r.Cents each minute, or cancels it if r.To is "stop".
func fees(ctx grain.Context, r *bankpb.TransferRequest) error {
	self, fee := bankpb.AccountFeesGrainSelf(ctx), &bankpb.Money{Cents: r.GetCents()}
	if r.GetTo() == "" { // as if it came from a newer caller
		fee.ProtoReflect().SetUnknown([]byte{2 << 3, 1})
	}
	switch r.GetTo() {
	case "stop":
		return self.UnscheduleChargeFee(ctx, fee)
	case "fail":
		return cmp.Or(self.ScheduleChargeFee(ctx, fee, time.Time{}, 0), errors.New("failed"))
	case "other":
		return bankpb.NewAccountFeesGrainClient(ctx.Cluster(), "bob").ScheduleChargeFee(ctx, fee, time.Time{}, 0)
	case "two fields":
		return grain.Unschedule(ctx, grain.NewClient(ctx.Cluster(), bankpb.AccountGrainKind, "ada"), grain.Method{Name: "Transfer"}, r)
	case "large":
		return grain.Schedule(ctx, grain.NewClient(ctx.Cluster(), bankpb.AccountGrainKind, "ada"), grain.Method{Name: "Transfer"},
			&bankpb.TransferRequest{To: strings.Repeat("x", 800)}, time.Time{}, 0)
	}
	return self.ScheduleChargeFee(ctx, fee, time.Now().Add(time.Minute), time.Minute)
}

func TestSchedule_Slow(t *testing.T) {
	for name, opts := range map[string][]cluster.KindOption{"single": nil, "batched": {state.BatchCommits()}} {
		t.Run(name, func(t *testing.T) {
			store := memory.New()
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				client := c.AddClient()
				call := func(to string, cents int64) error {
					ctx := cluster.ContextWithPrincipal(t.Context(), "ada")
					_, err := bankpb.NewAccountGrainClient(client.Cluster, "ada").Transfer(ctx, &bankpb.TransferRequest{To: to, Cents: cents})
					return err
				}
				require.NoError(t, errors.Join(call("", 1), call("", 1), call("", 100)))
				assert.ErrorContains(t, call("fail", 1000), "failed")
				assert.ErrorContains(t, call("other", 1000), "a grain schedules only its own methods")
				assert.ErrorContains(t, call("two fields", 1), "the request sets cents")
				assert.ErrorContains(t, call("large", 0), "too large")
				testkit.Advance(time.Minute + time.Second)
				assert.EqualValues(t, -101, banktest.SavingsOf(t, store, "ada").Cents, "an equal request replaces the schedule")

				require.NoError(t, call("stop", 100))
				c.Kill(c.NodeOf(client, bankpb.AccountGrainID("ada")))
				testkit.Advance(2 * time.Minute)
				got := banktest.SavingsOf(t, store, "ada")
				assert.EqualValues(t, -103, got.Cents)
				assert.Len(t, slices.Compact(slices.Sorted(slices.Values(got.Steps))), 4, "each call has its own ID")
				assert.NotContains(t, strings.Join(got.Steps, " "), "ada|")
			}, testkit.WithKinds(banktest.Accounts(banktest.Account{Before: fees}, opts...)(store)...), testkit.WithLookup(partition.New()))
		})
	}
}

func TestRunGrain_ListsScheduledCalls_Slow(t *testing.T) {
	testkit.RunGrain(t, banktest.Accounts(banktest.Account{Before: fees}), bankpb.AccountGrainID("ada"), func(t *testing.T, g *testkit.Grain[banktest.Savings]) {
		for _, r := range []*bankpb.TransferRequest{{Cents: 1}, {Cents: 2}, {Cents: 2}, {To: "stop", Cents: 1}} {
			_, err := bankpb.NewAccountGrainClient(g.Node, "ada").Transfer(t.Context(), r)
			require.NoError(t, err)
		}
		testkit.Advance(time.Hour)
		posted := g.Posted()
		require.Len(t, posted, 1)
		assert.Equal(t, testkit.Post{To: bankpb.AccountGrainID("ada"), Method: "ChargeFee", Message: posted[0].Message, Delay: time.Minute, Every: time.Minute}, posted[0])
		assert.EqualValues(t, 2, posted[0].Message.(*bankpb.Money).GetCents())
		assert.Zero(t, g.State().Cents)
	})
}

func TestRunGrain_ForgetsErasedCalls(t *testing.T) {
	erase := func(ctx grain.Context, r *bankpb.TransferRequest) error {
		if r.GetTo() == "erase" {
			state.Erase(ctx)
			return nil
		}
		return cmp.Or(fees(ctx, r), bankpb.AccountGrainSelf(ctx).PostCredit(ctx, nil))
	}
	testkit.RunGrain(t, banktest.Accounts(banktest.Account{Before: erase}), bankpb.AccountGrainID("ada"), func(t *testing.T, g *testkit.Grain[banktest.Savings]) {
		for to, want := range []int{2, 0} {
			_, err := bankpb.NewAccountGrainClient(g.Node, "ada").Transfer(t.Context(), &bankpb.TransferRequest{To: []string{"", "erase"}[to]})
			require.NoError(t, err)
			assert.Len(t, g.Posted(), want)
		}
	})
}

func TestSchedule_LogsNoRequests(t *testing.T) {
	var log bytes.Buffer
	fail := func(ctx grain.Context, r *bankpb.TransferRequest) error {
		if !state.ScheduledFor(ctx).IsZero() {
			return errors.New("failed")
		}
		return grain.Schedule(ctx, grain.NewClient(ctx.Cluster(), bankpb.AccountGrainKind, "ada"), grain.Method{Name: "Transfer"}, r, time.Time{}, 0)
	}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, err := bankpb.NewAccountGrainClient(c.Node(0).Cluster, "ada").Transfer(t.Context(), &bankpb.TransferRequest{To: "secret"})
		require.NoError(t, err)
		testkit.Advance(2 * time.Second)
	}, testkit.WithKinds(banktest.Accounts(banktest.Account{Before: fail})(memory.New())...), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(&log, nil))))
	assert.Contains(t, log.String(), " method=Transfer ")
	assert.NotContains(t, log.String(), "secret")
	assert.NotContains(t, log.String(), grains.ScheduledCall{Method: "Transfer", Type: "bank.TransferRequest"}.Name())
}

// The filters guide relies on this to admit the calls that have no caller.
func TestFilter_SeesTheMessageIDOfPostedAndScheduledCalls(t *testing.T) {
	var withID, without atomic.Int64
	count := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			if state.MessageID(ctx) == "" {
				without.Add(1)
			} else {
				withID.Add(1)
			}
			return next(ctx, call)
		}
	}
	later := func(ctx grain.Context, r *bankpb.TransferRequest) error {
		if !state.ScheduledFor(ctx).IsZero() {
			return nil
		}
		self := grain.NewClient(ctx.Cluster(), bankpb.AccountGrainKind, "ada")
		return errors.Join(bankpb.NewAccountGrainClient(ctx.Cluster(), "bob").PostCredit(ctx, &bankpb.Money{Cents: 1}),
			grain.Schedule(ctx, self, grain.Method{Name: "Transfer"}, r, time.Time{}, 0))
	}
	filter := testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config { return c.With(cluster.WithIncomingFilters(count)) })
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, err := bankpb.NewAccountGrainClient(c.Node(0).Cluster, "ada").Transfer(t.Context(), &bankpb.TransferRequest{})
		require.NoError(t, err)
		testkit.Advance(5 * time.Second)
		assert.EqualValues(t, 1, without.Load())
		assert.EqualValues(t, 2, withID.Load())
	}, testkit.WithKinds(banktest.Accounts(banktest.Account{Before: later})(memory.New())...), filter)
}

// A step that has failed runs again with the same ID, as it would if it had been posted.
func TestRunGrain_RepeatsTheIDOfAFailedStep(t *testing.T) {
	var ids []string
	kinds := func(store state.Store) []cluster.Kind {
		return []cluster.Kind{cluster.NewKind("card", actor.PropsFromFunc(func(ctx actor.Context) {
			if ctx.Method() == "" {
				return
			}
			if ids = append(ids, state.MessageID(ctx)); len(ids) == 1 {
				ctx.Respond(errors.New("timed out"))
				return
			}
			ctx.Respond(new(emptypb.Empty))
		}), state.Durable(store, state.Type[banktest.Savings]{}))}
	}
	testkit.RunGrain(t, kinds, cluster.Identity{Kind: "card", Identity: "1"}, func(t *testing.T, g *testkit.Grain[banktest.Savings]) {
		for i := range 3 {
			_, err := bankpb.NewAccountGrainClient(g.Node, "1", grain.OfKind("card")).Credit(t.Context(), nil)
			assert.Equal(t, i == 0, err != nil)
		}
	})
	assert.Equal(t, ids[0], ids[1])
	assert.NotEqual(t, ids[1], ids[2])
}

func TestPost_FromTheGoroutinesOfAHandler(t *testing.T) {
	fanOut := func(ctx grain.Context, _ *bankpb.TransferRequest) error {
		var posting sync.WaitGroup
		for i := range 200 {
			posting.Go(func() {
				m := &bankpb.Money{Cents: int64(i)}
				assert.NoError(t, cmp.Or(bankpb.AccountGrainSelf(ctx).PostCredit(ctx, m), bankpb.AccountGrainSelf(ctx).ScheduleCredit(ctx, m, time.Time{}, 0)))
			})
		}
		posting.Wait()
		return nil
	}
	testkit.RunGrain(t, banktest.Accounts(banktest.Account{Before: fanOut}), bankpb.AccountGrainID("ada"), func(t *testing.T, g *testkit.Grain[banktest.Savings]) {
		_, err := bankpb.NewAccountGrainClient(g.Node, "ada").Transfer(t.Context(), nil)
		require.NoError(t, err)
		assert.Len(t, g.Posted(), 400)
	})
}

func TestSchedule_TakesEffectOnceUnderFaults_Slow(t *testing.T) {
	var store state.Store
	once := func(ctx grain.Context, _ *bankpb.TransferRequest) error {
		return bankpb.AccountGrainSelf(ctx).ScheduleCredit(ctx, &bankpb.Money{Cents: 1}, time.Now().Add(time.Second), 0)
	}
	testkit.Explore(t, testkit.Scenario{
		Runs: exploredRuns(t),
		Kinds: func(s state.Store) []cluster.Kind {
			store = s
			return banktest.Accounts(banktest.Account{Before: once})(s)
		},
		Run: func(ctx context.Context, client *cluster.Cluster) error {
			for ctx.Err() == nil {
				if _, err := bankpb.NewAccountGrainClient(client, "ada").Transfer(ctx, nil, cluster.WithIdempotencyKey("k")); err == nil {
					break
				}
				testkit.Advance(time.Second)
			}
			testkit.Advance(3 * time.Second)
			return ctx.Err()
		},
		Check: func(context.Context, *cluster.Cluster) error {
			testkit.Advance(20 * time.Second)
			if got := banktest.SavingsOf(t, store, "ada").Cents; got != 1 {
				return fmt.Errorf("the call took effect %d times", got)
			}
			return nil
		},
	})
}

// A meter renews two schedules whenever it starts.
type meter struct{ banktest.Account }

func (meter) OnStart(ctx grain.Context) error {
	return cmp.Or(fees(ctx, &bankpb.TransferRequest{Cents: 1}), fees(ctx, &bankpb.TransferRequest{Cents: 100}))
}

func TestSchedule_OnStartSkipsNoOccurrence(t *testing.T) {
	store := memory.New()
	kind := bankpb.NewAccountFeesKind(func() bankpb.AccountFeesGrain { return meter{} },
		state.Durable(store, state.Type[banktest.Savings]{}), cluster.WithIdleTimeout(10*time.Second))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, err := bankpb.NewAccountGrainClient(c.Node(0).Cluster, "ada").Balance(t.Context(), nil)
		require.NoError(t, err)
		testkit.Advance(5*time.Minute + 5*time.Second)
		assert.EqualValues(t, -505, banktest.SavingsOf(t, store, "ada").Cents)
	}, testkit.WithKinds(kind))
}

// exploredRuns limits a search to a sample of every type of fault, except in the soak.
func exploredRuns(t *testing.T) int {
	t.Helper()
	if testing.Short() {
		t.Skip("is slow in full, and a sample prints a warning on the terminal")
	}
	if !soak.Long() {
		return 15
	}
	return 0
}

func TestSchedule_IsOutOfReachOfReminderNames(t *testing.T) {
	const feeOf1, feeOf2 = "protocluster-call ChargeFee bank.Money CAE", "protocluster-call ChargeFee bank.Money CAI"
	handle := func(ctx grain.Context, r *bankpb.TransferRequest) error {
		switch r.GetTo() {
		case feeOf1:
			state.Forget(ctx, r.GetTo())
		case feeOf2:
			state.Remind(ctx, state.Reminder{Name: r.GetTo()})
		default:
			return fees(ctx, r)
		}
		return nil
	}
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		call := func(to string) error {
			_, err := bankpb.NewAccountGrainClient(c.Node(0).Cluster, "ada").Transfer(t.Context(), &bankpb.TransferRequest{To: to, Cents: 1})
			return err
		}
		require.NoError(t, errors.Join(call(""), call(feeOf1)))
		require.ErrorContains(t, call(feeOf2), "is reserved")
		stored, err := store.FindReminder(t.Context(), bankpb.AccountGrainID("ada"), feeOf1)
		require.NoError(t, err)
		assert.NotZero(t, stored)
		testkit.Advance(time.Minute + time.Second)
		assert.EqualValues(t, -1, banktest.SavingsOf(t, store, "ada").Cents)
	}, testkit.WithKinds(banktest.Accounts(banktest.Account{Before: handle})(store)...))
}

// Filters trust a call that has a message ID, and an application may copy headers from an outside request.
func TestMessageID_CannotBeSetByAHeader(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		forged := cluster.WithHeader("protocluster-message-id", "forged")
		for _, node := range []*testkit.Node{c.Node(0), c.AddClient()} {
			_, err := bankpb.NewAccountGrainClient(node.Cluster, "ada").Credit(t.Context(), &bankpb.Money{Cents: 1}, forged, cluster.Idempotent())
			require.NoError(t, err)
		}
		steps := banktest.SavingsOf(t, store, "ada").Steps
		assert.Len(t, steps, 2)
		assert.NotContains(t, steps, "|forged")
	}, testkit.WithKinds(banktest.Accounts(banktest.Account{})(store)...))
}
