package grain_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// slowly awaits d, and then calls then.
func slowly(ctx grain.Context, d time.Duration, then func() error) error {
	_, err := grain.Await(ctx, func(context.Context) (time.Time, error) { return <-time.After(d), nil },
		func(time.Time, error) (*bankpb.Money, error) { return nil, then() })
	return err
}

// runCommands runs an account whose Transfer method passes its To field to handle. The function call makes such a call.
func runCommands(t *testing.T, handle func(ctx grain.Context, command string) error,
	f func(t *testing.T, store *memory.Store, call func(command string, opts ...cluster.CallOption) error), filters ...cluster.Filter,
) {
	t.Helper()
	store := memory.New()
	kinds := accounts(account{func(ctx grain.Context, r *bankpb.TransferRequest) error { return handle(ctx, r.GetTo()) }},
		state.ContinueSchedules())(store)
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		ada := bankpb.NewAccountGrainClient(c.Add(cluster.WithKinds(kinds...), cluster.WithIncomingFilters(filters...)).Cluster, "ada")
		f(t, store, func(command string, opts ...cluster.CallOption) error {
			_, err := ada.Transfer(t.Context(), &bankpb.TransferRequest{To: command}, opts...)
			return err
		})
		testkit.Advance(10 * time.Second)
	})
}

// bill schedules the command "bill" for the given time, or cancels it if that is zero.
func bill(ctx grain.Context, at time.Time) error {
	self, transfer := grain.NewClient(ctx.Cluster(), bankpb.AccountGrainKind, "ada"), grain.Method{Name: bankpb.AccountGrainTransferMethod}
	if at.IsZero() {
		return grain.Unschedule(ctx, self, transfer, &bankpb.TransferRequest{To: "bill"})
	}
	return grain.Schedule(ctx, self, transfer, &bankpb.TransferRequest{To: "bill"}, at, 0)
}

func TestSchedule_RenewedForTheSameTimeIsOneOccurrence(t *testing.T) {
	var due time.Time
	var ids []string
	runCommands(t, func(ctx grain.Context, command string) error {
		s := state.Of[savings](ctx)
		if command == "renew" && s.Cents == 0 {
			return bill(ctx, due)
		} else if command == "renew" {
			return nil
		}
		ids = append(ids, state.MessageID(ctx))
		return slowly(ctx, 3*time.Second, func() error {
			if s.Cents++; len(ids) < 3 {
				return errProviderDown
			}
			return nil
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		due = time.Now().Add(time.Second)
		for range 60 { // during attempts, and between them
			require.NoError(t, call("renew"))
			testkit.Advance(time.Second / 2)
		}
		assert.EqualValues(t, 1, savingsOf(t, store, "ada").Cents)
	})
	assert.Len(t, slices.Compact(ids), 1)
}

func TestSchedule_CanceledDuringAwaitStaysCanceled(t *testing.T) {
	runCommands(t, func(ctx grain.Context, command string) error {
		switch command {
		case "start":
			return bill(ctx, time.Now())
		case "stop":
			return bill(ctx, time.Time{})
		}
		return slowly(ctx, 5*time.Second, func() error {
			state.Of[savings](ctx).Cents++
			return bill(ctx, time.Now().Add(time.Second))
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		require.NoError(t, call("start"))
		testkit.Advance(10 * time.Second)
		require.NoError(t, call("stop"))
		testkit.Advance(time.Minute)
		assert.EqualValues(t, 2, savingsOf(t, store, "ada").Cents, "the occurrence in progress is the last")
	})
}

func TestAwait_StoresNeitherAPanicNorAReplyAcrossAnErasure(t *testing.T) {
	var runs atomic.Int32
	runCommands(t, func(ctx grain.Context, command string) error {
		switch {
		case command == "erase":
			state.Erase(ctx)
			return nil
		case runs.Add(1) > 1:
			return slowly(ctx, time.Second, func() error { return nil })
		}
		_, err := grain.Await(ctx, func(context.Context) (int, error) { panic("bug") },
			func(_ int, err error) (*bankpb.Money, error) { return nil, err })
		return err
	}, func(t *testing.T, _ *memory.Store, call func(string, ...cluster.CallOption) error) {
		key := cluster.WithIdempotencyKey("k")
		require.ErrorContains(t, call("read", key), "bug")
		time.AfterFunc(time.Second/2, func() { assert.NoError(t, call("erase")) })
		require.NoError(t, call("read", key))
		require.ErrorIs(t, call("read", key), actor.ErrUnknownOutcome)
	})
}

func TestAwait_RefusesAnEarlySaveOrReply(t *testing.T) {
	runCommands(t, func(ctx grain.Context, command string) error {
		if command == "save" {
			state.Of[savings](ctx).Cents++
			_ = state.Save(ctx)
		}
		if err := slowly(ctx, time.Second, func() error { return nil }); command == "save" {
			return err
		}
		return nil
	}, func(t *testing.T, _ *memory.Store, call func(string, ...cluster.CallOption) error) {
		assert.ErrorContains(t, call("save"), "make the change in the continuation")
		assert.ErrorContains(t, call("reply"), "return its results unchanged")
	})
}

func TestAwait_OfAReplacedRunDoesNotDelayCompletion(t *testing.T) {
	wait := 9 * time.Second
	runCommands(t, func(ctx grain.Context, command string) error {
		if command == "start" {
			return bill(ctx, time.Now())
		}
		defer func() { wait = time.Second }()
		return slowly(ctx, wait, func() error {
			state.Of[savings](ctx).Cents++
			ctx.Stop(ctx.Self())
			return nil
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		require.NoError(t, call("start"))
		testkit.Advance(time.Minute)
		assert.EqualValues(t, 1, savingsOf(t, store, "ada").Cents)
	}, func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			_, _ = next(ctx, call)
			return next(ctx, call)
		}
	})
}

func TestSchedule_RenewedFromItsStartDoesNotRewind(t *testing.T) {
	var start time.Time
	runCommands(t, func(ctx grain.Context, command string) error {
		if command == "bill" {
			state.Of[savings](ctx).Cents++
		}
		return billEveryMinute(ctx, start)
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		start = time.Now()
		for range 10 {
			require.NoError(t, call("renew"))
			testkit.Advance(15 * time.Second)
		}
		assert.EqualValues(t, 3, savingsOf(t, store, "ada").Cents)
	})
}

func TestSchedule_ResumedDuringAwaitIsOneOccurrence(t *testing.T) {
	var due time.Time
	runCommands(t, func(ctx grain.Context, command string) error {
		switch command {
		case "start":
			return bill(ctx, due)
		case "stop":
			return bill(ctx, time.Time{})
		}
		return slowly(ctx, 8*time.Second, func() error {
			state.Of[savings](ctx).Cents++
			return nil
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		due = time.Now()
		for _, command := range []string{"start", "stop", "start"} {
			require.NoError(t, call(command))
			testkit.Advance(2 * time.Second)
		}
		testkit.Advance(time.Minute)
		assert.EqualValues(t, 1, savingsOf(t, store, "ada").Cents)
	})
}

func TestSchedule_ChainSurvivesAPauseDuringItsCall(t *testing.T) {
	var next time.Time
	runCommands(t, func(ctx grain.Context, command string) error {
		switch command {
		case "start":
			return bill(ctx, next)
		case "stop":
			return bill(ctx, time.Time{})
		}
		return slowly(ctx, 8*time.Second, func() error {
			next = next.Add(time.Minute)
			return errors.Join(addCharge(ctx), bill(ctx, next))
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		next = time.Now()
		for _, command := range []string{"start", "stop", "start"} {
			require.NoError(t, call(command))
			testkit.Advance(2 * time.Second)
		}
		testkit.Advance(150 * time.Second)
		assert.EqualValues(t, 3, savingsOf(t, store, "ada").Cents)
	})
}

func TestSchedule_MovedEarlierOrBegunAgainRunsOnlyFromNow(t *testing.T) {
	var start time.Time
	runCommands(t, func(ctx grain.Context, command string) error {
		at := start
		switch command {
		case "bill":
			state.Of[savings](ctx).Cents++
			return nil
		case "trial":
			at = start.Add(time.Minute)
		case "begin again":
			_ = bill(ctx, time.Time{})
		case "bill from now":
			at = time.Now()
			<-time.After(time.Second) // the time is still ahead for this handler
		}
		return billEveryMinute(ctx, at)
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		start = time.Now()
		for _, command := range []string{"trial", "end the trial", "begin again"} {
			require.NoError(t, call(command))
			testkit.Advance(5 * time.Second)
			assert.Zero(t, savingsOf(t, store, "ada").Cents, command)
		}
		require.NoError(t, call("bill from now"))
		testkit.Advance(5 * time.Second)
		assert.EqualValues(t, 1, savingsOf(t, store, "ada").Cents)
	})
}
