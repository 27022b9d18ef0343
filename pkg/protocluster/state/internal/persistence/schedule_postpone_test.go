package persistence_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A single call is failing when a request moves its schedule to an hour later.
func TestSchedule_PostponingKeepsAFailingCallUnlessItIsCanceled(t *testing.T) {
	for _, cancels := range []bool{false, true} {
		t.Run(fmt.Sprint("cancels=", cancels), func(t *testing.T) {
			j := &banktest.Jobs{Work: func(context.Context, banktest.Attempt) error { return banktest.ErrProviderDown }}
			j.OnPlace = func(ctx grain.Context, command *bankpb.ChargeRequest) error {
				self := bankpb.OrderGrainSelf(ctx)
				if command.GetCard() == "set" {
					return self.ScheduleCharge(ctx, nil, time.Time{}, 0)
				}
				if cancels {
					assert.NoError(t, self.UnscheduleCharge(ctx, nil))
				}
				return self.ScheduleCharge(ctx, nil, time.Now().Add(time.Hour), 0)
			}
			j.Run(t, 1, func() {
				j.Order("1", "set")
				testkit.Advance(10 * time.Second)
				j.Order("1", "postpone")
				attempts := len(j.Made())
				testkit.Advance(time.Minute)
				assert.Equal(j, cancels, len(j.Made()) == attempts)

				attempts = len(j.Made())
				j.Nodes.Skip(time.Hour)
				testkit.Advance(time.Minute)
				assert.Greater(j, len(j.Made()), attempts)
			})
		})
	}
}
