package persistence_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A starter is an account that runs the command "start" when it is activated.
type starter struct{ banktest.Account }

func (s starter) OnStart(ctx grain.Context) error {
	_, err := s.Transfer(ctx, &bankpb.TransferRequest{To: "start"})
	return err
}

// A billing is a cluster of one member, which hosts a starter.
type billing struct {
	t       *testing.T
	cluster *testkit.Cluster
	member  int
	store   *memory.Store
	began   time.Time
}

func runBilling(t *testing.T, handle func(b *billing, ctx grain.Context, command string) error, f func(t *testing.T, b *billing),
	opts ...cluster.KindOption,
) {
	t.Helper()
	b := &billing{store: memory.New()}
	kind := bankpb.NewAccountFeesKind(func() bankpb.AccountFeesGrain {
		return starter{banktest.Account{Before: func(ctx grain.Context, r *bankpb.TransferRequest) error { return handle(b, ctx, r.GetTo()) }}}
	}, append([]cluster.KindOption{state.Durable(b.store, state.Type[banktest.Savings]{}), cluster.WithIdleTimeout(20 * time.Second)}, opts...)...)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		b.t, b.cluster, b.began = t, c, time.Now()
		f(t, b)
	}, testkit.WithKinds(kind))
}

// call runs a command, and then waits.
func (b *billing) call(command string, wait time.Duration) {
	ada := bankpb.NewAccountGrainClient(b.cluster.Node(b.member).Cluster, "ada")
	_, err := ada.Transfer(b.t.Context(), &bankpb.TransferRequest{To: command})
	require.NoError(b.t, err)
	testkit.Advance(wait)
}

// outage crashes the member, and starts another after d.
func (b *billing) outage(d time.Duration) {
	b.cluster.Crash(b.member)
	testkit.Advance(d)
	b.cluster.Add()
	b.member++
}

func (b *billing) charges() int { return int(banktest.SavingsOf(b.t, b.store, "ada").Cents) }

func TestSchedule_SingleCallRenewedByOnStart(t *testing.T) {
	t.Run("default", func(t *testing.T) { testSingleCallRenewedByOnStart(t) })
}

func testSingleCallRenewedByOnStart(t *testing.T, opts ...cluster.KindOption) {
	t.Helper()
	for _, activated := range []time.Duration{55 * time.Second, 59 * time.Second, 61 * time.Second} {
		runBilling(t, func(b *billing, ctx grain.Context, command string) error {
			switch {
			case command == "bill":
				return banktest.AddCharge(ctx)
			case command == "start" && state.Of[banktest.Savings](ctx).Cents == 0:
				return banktest.Bill(ctx, b.began.Add(time.Minute))
			}
			return nil
		}, func(t *testing.T, b *billing) {
			b.call("", activated)
			b.call("", 20*time.Second)
			assert.Equal(t, 1, b.charges(), "activated after %v", activated)
		}, opts...)
	}
}

// After an outage, the overdue call stands for every time that has passed, even if a method sets the schedule from one of them.
func TestSchedule_RenewedAfterAnOutage(t *testing.T) {
	thisHour := func(b *billing, _ int64) time.Time { return b.began.Add(time.Since(b.began).Truncate(time.Hour)) }
	unpaidHour := func(b *billing, paid int64) time.Time { return b.began.Add(time.Duration(paid) * time.Hour) }
	for name, tc := range map[string]struct {
		by   string // the command that renews the schedule
		from func(b *billing, paid int64) time.Time
		want int
	}{
		"by OnStart from this hour":   {"start", thisHour, 2},
		"by OnStart from now":         {"start", func(*billing, int64) time.Time { return time.Now() }, 2},
		"by a request from this hour": {"request", thisHour, 2},
		"by a request from the start": {"request", func(b *billing, _ int64) time.Time { return b.began }, 2},
		"by a request, to catch up":   {"request", unpaidHour, 2},
		"by the call, to catch up":    {"bill", unpaidHour, 2},
	} {
		t.Run(name, func(t *testing.T) {
			runBilling(t, func(b *billing, ctx grain.Context, command string) error {
				renew := func() error {
					if command != tc.by && command != "set" {
						return nil
					}
					return banktest.BillEvery(ctx, tc.from(b, state.Of[banktest.Savings](ctx).Cents), time.Hour)
				}
				if command != "bill" {
					return renew()
				}
				return banktest.Slowly(ctx, 8*time.Second, func() error {
					state.Of[banktest.Savings](ctx).Cents++
					return renew()
				})
			}, func(t *testing.T, b *billing) {
				b.call("set", 15*time.Second)
				b.outage(210 * time.Minute)
				for range 20 {
					testkit.Advance(5 * time.Second)
					b.call("request", 0)
				}
				assert.Equal(t, tc.want, b.charges())
			})
		})
	}
}

func TestSchedule_RenewedByACallThatErases(t *testing.T) {
	var runs atomic.Int32
	runBilling(t, func(b *billing, ctx grain.Context, command string) error {
		if command == "bill" {
			runs.Add(1)
			state.Erase(ctx)
		}
		return banktest.BillEveryMinute(ctx, b.began)
	}, func(t *testing.T, b *billing) {
		b.call("", 90*time.Second)
		assert.EqualValues(t, 2, runs.Load())
	})
}

func TestSchedule_MovedWhileFailingKeepsTheCall(t *testing.T) {
	const day = 24 * time.Hour
	var declined atomic.Bool
	runBilling(t, func(b *billing, ctx grain.Context, command string) error {
		switch {
		case command == "start":
			return nil
		case command == "first":
			declined.Store(false)
			return banktest.BillEvery(ctx, b.began, 30*day)
		case command == "second":
			declined.Store(true)
			return banktest.BillEvery(ctx, b.began.Add(day), 30*day)
		case declined.Load():
			return banktest.ErrProviderDown
		}
		return banktest.AddCharge(ctx)
	}, func(t *testing.T, b *billing) {
		b.call("first", 10*time.Second)
		b.call("second", 0)
		b.outage(3 * day)
		testkit.Advance(3 * time.Minute)
		b.call("first", 10*time.Minute) // the longest backoff
		assert.Equal(t, 2, b.charges(), "the first time has had its call, and the declined one is retried")
	})
}

// A slowFinder takes some time to look up a schedule.
type slowFinder struct {
	*memory.Store

	latency time.Duration
}

func (s slowFinder) FindSchedule(ctx context.Context, id cluster.Identity, name string) (driver.Reminder, driver.Schedule, error) {
	<-time.After(s.latency)
	return s.Store.FindSchedule(ctx, id, name)
}

// A daily job that has more to do asks to run again now, in the millisecond in which it was due.
func TestSchedule_RunsAgainNow(t *testing.T) {
	for latency, now := range map[time.Duration]func() time.Time{0: func() time.Time { return time.Time{} }, time.Microsecond: time.Now} {
		store := slowFinder{memory.New(), latency}
		kinds := banktest.Accounts(banktest.Account{Before: func(ctx grain.Context, r *bankpb.TransferRequest) error {
			if r.GetTo() == "set" {
				return banktest.BillEvery(ctx, time.Now().Add(time.Minute), 24*time.Hour)
			}
			s := state.Of[banktest.Savings](ctx)
			if s.Cents++; s.Cents == 3 {
				return nil
			}
			return banktest.BillEvery(ctx, now(), 24*time.Hour)
		}})(store)
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			_, err := bankpb.NewAccountGrainClient(c.Node(0).Cluster, "ada").Transfer(t.Context(), &bankpb.TransferRequest{To: "set"})
			require.NoError(t, err)
			testkit.Advance(2 * time.Minute)
			assert.EqualValues(t, 3, banktest.SavingsOf(t, store, "ada").Cents, "with a latency of %v", latency)
		}, testkit.WithKinds(kinds...))
	}
}

// A request activates the grain a second before the next time, and cancels and sets the schedule that OnStart has just renewed.
func TestSchedule_ResetJustBeforeItsTime(t *testing.T) {
	runBilling(t, func(b *billing, ctx grain.Context, command string) error {
		if command == "bill" {
			return banktest.AddCharge(ctx)
		}
		if command == "reset" {
			own := grain.NewClient(ctx.Cluster(), bankpb.AccountGrainKind, "ada")
			method := grain.Method{Name: bankpb.AccountGrainTransferMethod.Name()}
			if err := grain.Unschedule(ctx, own, method, &bankpb.TransferRequest{To: "bill"}); err != nil {
				return err
			}
		}
		return banktest.BillEvery(ctx, b.began.Add(time.Minute), time.Hour)
	}, func(t *testing.T, b *billing) {
		b.call("", 59*time.Second)
		b.call("reset", 10*time.Second)
		assert.Equal(t, 1, b.charges())
	})
}

// OnStart moves the schedule a second before its time, as it does if the scheduler's clock is a second ahead.
func TestSchedule_MovedByOnStartJustBeforeItsTime(t *testing.T) {
	for _, every := range []time.Duration{0, time.Minute} {
		runBilling(t, func(_ *billing, ctx grain.Context, command string) error {
			switch command {
			case "bill":
				return banktest.AddCharge(ctx)
			case "start":
				every *= 2 // the same interval would continue the schedule
				return banktest.BillEvery(ctx, time.Now().Add(time.Minute), every)
			}
			return nil
		}, func(t *testing.T, b *billing) {
			b.call("", 59*time.Second)
			b.call("", 0)
			assert.GreaterOrEqual(t, time.Since(b.began), time.Minute, "the call must not be posted before its time")
			testkit.Advance(10 * time.Second)
			assert.Equal(t, 1, b.charges(), "every %v", every)
		})
	}
}
