package persistence_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A subscription is charged at its first time, and then every minute.
type subscription struct {
	banktest.Job

	first func() time.Time
}

func (s subscription) OnStart(ctx grain.Context) error {
	return bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, nil, s.first(), time.Minute)
}

func TestSchedule_OnStartContinuesWithTheSameInterval(t *testing.T) {
	for _, row := range []struct {
		name  string
		first func() time.Time
		want  int
	}{
		{"the zero time", func() time.Time { return time.Time{} }, 3},
		{"now", time.Now, 3},
		{"in a minute", func() time.Time { return time.Now().Add(time.Minute) }, 2},
	} {
		t.Run(row.name, func(t *testing.T) {
			j := &banktest.Jobs{Work: func(context.Context, banktest.Attempt) error { return nil },
				OnPlace: func(grain.Context, *bankpb.ChargeRequest) error { return nil }}
			kind := bankpb.NewOrderKind(func() bankpb.OrderGrain { return subscription{banktest.Job{Jobs: j}, row.first} },
				state.Durable(memory.New(), state.Type[banktest.Savings]{}), cluster.WithIdleTimeout(5*time.Second))
			j.RunKind(t, 1, func() {
				for range 9 {
					j.Order("1", "visit")
					testkit.Advance(17 * time.Second)
				}
				assert.Len(j, j.Made(), row.want)
			}, kind)
		})
	}
}
