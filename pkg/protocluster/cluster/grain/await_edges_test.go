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
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestSchedule_RenewedForTheSameTimeIsOneOccurrence(t *testing.T) {
	var due time.Time
	var ids []string
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		s := state.Of[banktest.Savings](ctx)
		if command == "renew" && s.Cents == 0 {
			return banktest.Bill(ctx, due)
		} else if command == "renew" {
			return nil
		}
		ids = append(ids, state.MessageID(ctx))
		return banktest.Slowly(ctx, 3*time.Second, func() error {
			if s.Cents++; len(ids) < 3 {
				return banktest.ErrProviderDown
			}
			return nil
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		due = time.Now().Add(time.Second)
		for range 60 { // during attempts, and between them
			require.NoError(t, call("renew"))
			testkit.Advance(time.Second / 2)
		}
		assert.EqualValues(t, 1, banktest.SavingsOf(t, store, "ada").Cents)
	})
	assert.Len(t, slices.Compact(ids), 1)
}

func TestSchedule_CanceledDuringAwaitStaysCanceled(t *testing.T) {
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		switch command {
		case "start":
			return banktest.Bill(ctx, time.Now())
		case "stop":
			return banktest.Bill(ctx, time.Time{})
		}
		return banktest.Slowly(ctx, 5*time.Second, func() error {
			state.Of[banktest.Savings](ctx).Cents++
			return banktest.Bill(ctx, time.Now().Add(time.Second))
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		require.NoError(t, call("start"))
		testkit.Advance(10 * time.Second)
		require.NoError(t, call("stop"))
		testkit.Advance(time.Minute)
		assert.EqualValues(t, 2, banktest.SavingsOf(t, store, "ada").Cents, "the occurrence in progress is the last")
	})
}

func TestAwait_StoresNeitherAPanicNorAReplyAcrossAnErasure(t *testing.T) {
	var runs atomic.Int32
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		switch {
		case command == "erase":
			state.Erase(ctx)
			return nil
		case runs.Add(1) > 1:
			return banktest.Slowly(ctx, time.Second, func() error { return nil })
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
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		if command == "save" {
			state.Of[banktest.Savings](ctx).Cents++
			_ = state.Save(ctx)
		}
		if err := banktest.Slowly(ctx, time.Second, func() error { return nil }); command == "save" {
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
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		if command == "start" {
			return banktest.Bill(ctx, time.Now())
		}
		defer func() { wait = time.Second }()
		return banktest.Slowly(ctx, wait, func() error {
			state.Of[banktest.Savings](ctx).Cents++
			ctx.Stop(ctx.Self())
			return nil
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		require.NoError(t, call("start"))
		testkit.Advance(time.Minute)
		assert.EqualValues(t, 1, banktest.SavingsOf(t, store, "ada").Cents)
	}, func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			_, _ = next(ctx, call)
			return next(ctx, call)
		}
	})
}

func TestSchedule_RenewedFromItsStartDoesNotRewind(t *testing.T) {
	var start time.Time
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		if command == "bill" {
			state.Of[banktest.Savings](ctx).Cents++
		}
		return banktest.BillEveryMinute(ctx, start)
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		start = time.Now()
		for range 10 {
			require.NoError(t, call("renew"))
			testkit.Advance(15 * time.Second)
		}
		assert.EqualValues(t, 3, banktest.SavingsOf(t, store, "ada").Cents)
	})
}

func TestSchedule_ResumedDuringAwaitIsOneOccurrence(t *testing.T) {
	var due time.Time
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		switch command {
		case "start":
			return banktest.Bill(ctx, due)
		case "stop":
			return banktest.Bill(ctx, time.Time{})
		}
		return banktest.Slowly(ctx, 8*time.Second, func() error {
			state.Of[banktest.Savings](ctx).Cents++
			return nil
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		due = time.Now()
		for _, command := range []string{"start", "stop", "start"} {
			require.NoError(t, call(command))
			testkit.Advance(2 * time.Second)
		}
		testkit.Advance(time.Minute)
		assert.EqualValues(t, 1, banktest.SavingsOf(t, store, "ada").Cents)
	})
}

func TestSchedule_ChainSurvivesAPauseDuringItsCall(t *testing.T) {
	var next time.Time
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		switch command {
		case "start":
			return banktest.Bill(ctx, next)
		case "stop":
			return banktest.Bill(ctx, time.Time{})
		}
		return banktest.Slowly(ctx, 8*time.Second, func() error {
			next = next.Add(time.Minute)
			return errors.Join(banktest.AddCharge(ctx), banktest.Bill(ctx, next))
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		next = time.Now()
		for _, command := range []string{"start", "stop", "start"} {
			require.NoError(t, call(command))
			testkit.Advance(2 * time.Second)
		}
		testkit.Advance(150 * time.Second)
		assert.EqualValues(t, 3, banktest.SavingsOf(t, store, "ada").Cents)
	})
}

func TestSchedule_MovedEarlierOrBegunAgainRunsOnlyFromNow(t *testing.T) {
	var start time.Time
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		at := start
		switch command {
		case "bill":
			state.Of[banktest.Savings](ctx).Cents++
			return nil
		case "trial":
			at = start.Add(time.Minute)
		case "begin again":
			_ = banktest.Bill(ctx, time.Time{})
		case "bill from now":
			at = time.Now()
			<-time.After(time.Second) // the time is still ahead for this handler
		}
		return banktest.BillEveryMinute(ctx, at)
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		start = time.Now()
		for _, command := range []string{"trial", "end the trial", "begin again"} {
			require.NoError(t, call(command))
			testkit.Advance(5 * time.Second)
			assert.Zero(t, banktest.SavingsOf(t, store, "ada").Cents, command)
		}
		require.NoError(t, call("bill from now"))
		testkit.Advance(5 * time.Second)
		assert.EqualValues(t, 1, banktest.SavingsOf(t, store, "ada").Cents)
	})
}
