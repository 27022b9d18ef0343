package stored_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A subscription is charged now, and then every minute.
type subscription struct{ banktest.Job }

func (subscription) OnStart(ctx grain.Context) error {
	return bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, nil, time.Time{}, time.Minute)
}

func TestSchedule_ZeroTimeInOnStartContinues(t *testing.T) {
	j := &banktest.Jobs{Work: func(context.Context, banktest.Attempt) error { return nil },
		OnPlace: func(grain.Context, *bankpb.ChargeRequest) error { return nil }}
	kind := bankpb.NewOrderKind(func() bankpb.OrderGrain { return subscription{banktest.Job{Jobs: j}} },
		state.Durable(memory.New(), state.Type[banktest.Savings]{}), cluster.WithIdleTimeout(5*time.Second))
	j.RunKind(t, 1, func() {
		for range 9 {
			j.Order("1", "visit")
			testkit.Advance(17 * time.Second)
		}
		assert.Len(j, j.Made(), 3)
	}, kind)
}
