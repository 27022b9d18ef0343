package stored_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Without state.ContinueSchedules, a schedule starts at the time that it is given. Programs for v0.4.0 rely on that.

func TestSchedule_CatchesUpFromACursor(t *testing.T) {
	const period, gap = 2 * time.Minute, 10 * time.Minute
	var declined atomic.Bool
	for name, interrupt := range map[string]func(b *billing){
		"outage":      func(b *billing) { b.outage(gap) },
		"run now":     func(b *billing) { b.outage(gap); b.call("now", 0) },
		"pause":       func(b *billing) { b.call("pause", gap); b.call("now", 0) },
		"final error": func(b *billing) { declined.Store(true); b.outage(gap) },
	} {
		t.Run(name, func(t *testing.T) {
			runBilling(t, func(b *billing, ctx grain.Context, command string) error {
				switch {
				case command == "start":
					return nil
				case command == "now":
					return banktest.BillEvery(ctx, time.Time{}, period)
				case command == "pause":
					return banktest.Bill(ctx, time.Time{})
				case declined.Swap(false):
					return state.Final(banktest.ErrProviderDown)
				}
				s := state.Of[banktest.Savings](ctx)
				s.Cents++
				return banktest.BillEvery(ctx, b.began.Add(time.Duration(s.Cents)*period), period)
			}, func(t *testing.T, b *billing) {
				b.call("now", 15*time.Second)
				interrupt(b)
				testkit.Advance(time.Until(b.began.Add(19 * time.Minute)))
				assert.Equal(t, 10, b.charges())
			})
		})
	}
}

func TestSchedule_StartsAgainFromTheSameTime(t *testing.T) {
	for _, by := range []string{"bill", "request"} {
		for _, every := range []time.Duration{0, time.Hour} {
			runBilling(t, func(b *billing, ctx grain.Context, command string) (err error) {
				if command == "bill" {
					err = banktest.AddCharge(ctx)
				}
				if again := command == by && state.Of[banktest.Savings](ctx).Cents < 3; again || command == "set" {
					return errors.Join(err, banktest.BillEvery(ctx, b.began, every))
				}
				return err
			}, func(t *testing.T, b *billing) {
				for _, command := range []string{"set", "request", "request", "request"} {
					b.call(command, 5*time.Second)
				}
				assert.Equal(t, 3, b.charges(), "set by %q, every %v", by, every)
			})
		}
	}
}

func TestSchedule_ReplacementOutlivesTheRunningCall(t *testing.T) {
	runBilling(t, func(b *billing, ctx grain.Context, command string) error {
		switch command {
		case "bill":
			return banktest.Slowly(ctx, 5*time.Second, func() error { return banktest.AddCharge(ctx) })
		case "set":
			return banktest.BillEvery(ctx, b.began, time.Hour)
		}
		return nil
	}, func(t *testing.T, b *billing) {
		b.call("set", 3*time.Second)
		b.call("set", time.Minute)
		assert.Equal(t, 2, b.charges())
	})
}

// The overdue call takes the place of the first time that OnStart sets, but not of the second.
func TestSchedule_CatchesUpFromOnStart(t *testing.T) {
	runBilling(t, func(b *billing, ctx grain.Context, command string) error {
		switch command {
		case "bill":
			return banktest.AddCharge(ctx)
		case "start":
			return banktest.BillEvery(ctx, b.began.Add(time.Duration(state.Of[banktest.Savings](ctx).Cents)*time.Hour), time.Hour)
		}
		return nil
	}, func(t *testing.T, b *billing) {
		b.call("", 15*time.Second)
		b.outage(150 * time.Minute)
		testkit.Advance(time.Minute)
		assert.Equal(t, 3, b.charges())
	})
}
