package persistence_test

import (
	"context"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// chargeOf returns the call for the schedule with the number i.
func chargeOf(i int) *bankpb.ChargeRequest { return &bankpb.ChargeRequest{Card: strconv.Itoa(i)} }

// runPlaced runs f with a function that has an order's handler call its argument.
func runPlaced(t *testing.T, store state.Store, f func(t *testing.T, handle func(func(grain.Context))), opts ...cluster.KindOption) {
	t.Helper()
	var handlers sync.Map
	j := &banktest.Jobs{Work: func(context.Context, banktest.Attempt) error { return nil }}
	j.OnPlace = func(ctx grain.Context, r *bankpb.ChargeRequest) error {
		handler, _ := handlers.Load(r.GetCard())
		handler.(func(grain.Context))(ctx)
		return nil
	}
	kind := bankpb.NewOrderKind(func() bankpb.OrderGrain { return banktest.Job{Jobs: j} },
		append([]cluster.KindOption{state.Durable(store, state.Type[banktest.Savings]{})}, opts...)...)
	var count atomic.Int64
	j.RunKind(t, 1, func() {
		f(j.T, func(handler func(grain.Context)) {
			name := strconv.FormatInt(count.Add(1), 10)
			handlers.Store(name, handler)
			j.Order("1", name)
		})
	}, kind)
}

// scheduleHourly sets the first n schedules.
func scheduleHourly(t *testing.T, ctx grain.Context, n int, first time.Time) {
	t.Helper()
	for i := range n {
		assert.NoError(t, bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, chargeOf(i), first, time.Hour))
	}
}

func TestSchedule_CostIsIndependentOfTheirNumber(t *testing.T) {
	// measure returns what each of n schedules costs when it is new, and when it is changed while it is due, which posts a call.
	measure := func(n int) (bytes, reads [2]float64) {
		store := memory.New()
		runPlaced(t, store, func(t *testing.T, handle func(func(grain.Context))) {
			for round := range 2 {
				handle(func(ctx grain.Context) {
					store.Slow(time.Microsecond) // so the clock counts the reads
					defer store.Slow(0)
					var before, after runtime.MemStats
					runtime.ReadMemStats(&before)
					began := time.Now()
					scheduleHourly(t, ctx, n, began.Add(-time.Duration(1+round)*time.Minute))
					reads[round] = float64(time.Since(began).Microseconds()) / float64(n)
					runtime.ReadMemStats(&after)
					bytes[round] = float64(after.TotalAlloc-before.TotalAlloc) / float64(n)
				})
			}
		})
		return bytes, reads
	}

	fewBytes, fewReads := measure(200)
	manyBytes, manyReads := measure(1000)
	for round, name := range []string{"new", "changed"} {
		assert.Less(t, manyBytes[round], 1.5*fewBytes[round], "bytes that a %s schedule allocates", name)
		assert.Less(t, max(fewReads[round], manyReads[round]), 0.1, "reads for a %s schedule", name)
	}
}

// The timer of a batch may save earlier steps while a handler runs, after the store has read its schedules ahead.
func TestSchedule_SeesWhatIsSavedDuringItsHandler(t *testing.T) {
	store := memory.New()
	runPlaced(t, store, func(t *testing.T, handle func(func(grain.Context))) {
		const late = 100
		handle(func(grain.Context) {}) // activates the grain, so that the next calls arrive in order
		first := time.Now().Add(time.Minute)
		release := make(chan struct{})
		var calls sync.WaitGroup
		for _, handler := range []func(grain.Context){
			func(grain.Context) { <-release }, // the next two wait in the mailbox, and so share a batch
			func(ctx grain.Context) {
				assert.NoError(t, bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, chargeOf(late), first, time.Hour))
			},
			func(ctx grain.Context) {
				scheduleHourly(t, ctx, 10, first)
				assert.Empty(t, allReminders(t, store), "the earlier step must still be waiting")
				_ = statefixture.Work(ctx, time.Second)
				assert.Len(t, allReminders(t, store), 1, "the timer must have saved the earlier step")
				assert.NoError(t, bankpb.OrderGrainSelf(ctx).UnscheduleCharge(ctx, chargeOf(late)))
			},
		} {
			calls.Go(func() { handle(handler) })
			testkit.Advance(100 * time.Millisecond)
		}
		close(release)
		calls.Wait()
		assert.Len(t, allReminders(t, store), 10)
	}, state.BatchCommits())
}

func allReminders(t *testing.T, store driver.Store) []driver.Reminder {
	t.Helper()
	all, err := reminder.Earliest(t.Context(), store, 1000)
	assert.NoError(t, err)
	return all
}
