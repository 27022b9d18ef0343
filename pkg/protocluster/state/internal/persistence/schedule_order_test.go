package persistence_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A thermostat has schedules for times all over the day, and records the times of their calls.
type thermostat struct {
	bankpb.OrderGrain

	slots    int
	onStart  bool // it sets its schedules at every start
	midnight time.Time

	mu    sync.Mutex
	calls []time.Time
}

func (h *thermostat) OnStart(ctx grain.Context) (err error) {
	if h.onStart {
		_, err = h.Place(ctx, nil)
	}
	return err
}

func (h *thermostat) Place(ctx grain.Context, _ *bankpb.PlaceRequest) (*emptypb.Empty, error) {
	self := bankpb.OrderGrainSelf(ctx)
	for i := range h.slots {
		name, at := &bankpb.ChargeRequest{Card: fmt.Sprint(i)}, h.midnight.Add(time.Duration(1+i*617%1439)*time.Minute)
		var err error
		if i%2 == 0 {
			err = self.ScheduleChargeOn(ctx, name, grain.Calendar{Cron: at.Format("4 15 * * *"), Zone: "UTC"})
		} else {
			err = self.ScheduleCharge(ctx, name, at, 24*time.Hour)
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func (h *thermostat) Charge(ctx grain.Context, _ *bankpb.ChargeRequest) (*emptypb.Empty, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.calls = append(h.calls, state.ScheduledFor(ctx))
	return nil, nil
}

func TestSchedule_OverdueCallsRunInOrder(t *testing.T) {
	for name, row := range map[string]struct {
		slots   int
		onStart bool
	}{"a few": {slots: 12}, "set in OnStart": {slots: 12, onStart: true}, "more than one poll reads": {slots: 1400}} {
		t.Run(name, func(t *testing.T) {
			if !soak.Long() && row.slots > 100 {
				t.Skip("it has many schedules")
			}
			h := &thermostat{slots: row.slots, onStart: row.onStart}
			kind := bankpb.NewOrderKind(func() bankpb.OrderGrain { return h }, state.Durable(memory.New(), state.Type[banktest.Savings]{}))
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				h.midnight = time.Now().UTC().Truncate(24 * time.Hour)
				_, err := bankpb.NewOrderGrainClient(c.Node(0).Cluster, "1").Place(t.Context(), &bankpb.PlaceRequest{})
				require.NoError(t, err)
				c.Crash(0)
				testkit.Advance(time.Until(h.midnight.Add(36 * time.Hour))) // the morning's times are missed twice
				c.Add()
				testkit.Advance(50 * time.Second)

				h.mu.Lock()
				defer h.mu.Unlock()
				require.Len(t, h.calls, row.slots)
				assert.True(t, slices.IsSortedFunc(h.calls, time.Time.Compare), "%.600v", fmt.Sprint(h.calls))
			}, testkit.WithKinds(kind))
		})
	}
}
