package persistence_test

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestSchedule_IsAPostedCall(t *testing.T) {
	var down atomic.Bool
	j := &banktest.Jobs{OnPlace: banktest.EveryMinute(), Work: func(context.Context, banktest.Attempt) error {
		if down.Load() {
			return state.RetryAfter(banktest.ErrProviderDown, 5*time.Minute)
		}
		return nil
	}}
	j.Run(t, 1, func() {
		down.Store(true)
		j.Order("1", "set")
		testkit.Advance(30 * time.Minute)
		made := j.Made()
		require.Len(j, made, 3, "attempts, while the later times wait")
		assert.Equal(j, []any{made[0].ID, made[0].ScheduledFor}, []any{made[2].ID, made[2].ScheduledFor})
		assert.Greater(j, made[2].FailingFor, 10*time.Minute)
		require.Len(j, j.Parked(), 1)

		down.Store(false)
		_, err := j.Store.RetryParked(j.Context(), made[0].ID)
		require.NoError(j, err)
		testkit.Advance(20 * time.Second)
		require.Len(j, j.Saved("1").Steps, 2, "the parked call, and one for all the times that have waited")
		assert.Equal(j, 30*time.Minute, j.Made()[4].ScheduledFor.Sub(made[0].ScheduledFor))
	}, state.WithRetries(state.RetryPolicy{For: 8 * time.Minute, MaxDelay: time.Second}))
}

func TestSchedule_GoesOnAfterItsCallIsDropped(t *testing.T) {
	j := &banktest.Jobs{OnPlace: banktest.EveryMinute(), Work: func(context.Context, banktest.Attempt) error { return banktest.ErrProviderDown }}
	j.Run(t, 1, func() {
		j.Order("1", "set")
		testkit.Advance(5 * time.Minute)
		dropped := j.Parked()[0].ID
		_, err := j.Store.DropParked(j.Context(), dropped)
		require.NoError(j, err)
		testkit.Advance(2 * time.Minute)
		require.Len(j, j.Parked(), 1)
		assert.NotEqual(j, dropped, j.Parked()[0].ID)
	}, state.WithRetries(state.RetryPolicy{For: time.Second}))
}

func TestSchedule_InAManualKind(t *testing.T) {
	j := &banktest.Jobs{Work: banktest.Taking(0), OnPlace: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
		return cmp.Or(bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, charge, time.Time{}, time.Minute), state.Save(ctx))
	}}
	j.RunKind(t, 1, func() {
		j.Order("1", "a")
		testkit.Advance(150 * time.Second)
		require.Len(j, j.Made(), 3)
		assert.Equal(j, 2*time.Minute, j.Made()[2].ScheduledFor.Sub(j.Made()[0].ScheduledFor))
	}, j.Kind(state.Keep(memory.New(), state.Type[banktest.Savings]{Manual: true})))
}

// monthlyIn is a Place method that schedules Charge for the first of each month, in the zone that the card names.
func monthlyIn(ctx grain.Context, zone *bankpb.ChargeRequest) error {
	return bankpb.OrderGrainSelf(ctx).ScheduleChargeOn(ctx, zone, grain.Calendar{Cron: "0 9 1 * *", Zone: zone.GetCard()})
}

func TestScheduleOn_Mistakes(t *testing.T) {
	for want, durable := range map[string]cluster.KindOption{
		"unknown time zone": state.Durable(memory.New(), state.Type[banktest.Savings]{}),
		"Type.Manual":       state.Keep(memory.New(), state.Type[banktest.Savings]{Manual: true}),
	} {
		zone := map[string]string{"unknown time zone": "Zurich", "Type.Manual": "Europe/Zurich"}[want]
		j := &banktest.Jobs{OnPlace: monthlyIn}
		j.RunKind(t, 1, func() {
			_, err := bankpb.NewOrderGrainClient(j.Nodes.Node(0).Cluster, "1").Place(j.Context(), &bankpb.PlaceRequest{Card: zone})
			assert.ErrorContains(j, err, want)
		}, j.Kind(durable))
	}
}

func TestScheduleOn_ReturnsTheErrorOfABadCalendar(t *testing.T) {
	var bad error
	j := &banktest.Jobs{OnPlace: func(ctx grain.Context, zone *bankpb.ChargeRequest) error {
		bad = monthlyIn(ctx, zone)
		return monthlyIn(ctx, &bankpb.ChargeRequest{Card: "UTC"})
	}}
	j.Run(t, 1, func() {
		j.Order("1", "Zurich") // it succeeds, because the handler has dealt with the error
		assert.ErrorContains(j, bad, "unknown time zone")
	})
}

// A strictProvider charges once for each key, and rejects more than 25 calls in a second.
type strictProvider struct {
	mu       sync.Mutex
	recent   []time.Time
	months   map[string]string // the customer and month of each key
	rejected int
}

func (p *strictProvider) charge(ctx context.Context, a banktest.Attempt) error {
	zone, _ := time.LoadLocation(a.Card)
	p.mu.Lock()
	for len(p.recent) > 0 && time.Since(p.recent[0]) >= time.Second {
		p.recent = p.recent[1:]
	}
	if len(p.recent) >= 25 {
		p.rejected++
		p.mu.Unlock()
		return state.RetryAfter(errors.New("too many requests"), time.Second)
	}
	p.recent, p.months[a.ID] = append(p.recent, time.Now()), a.Identity+a.ScheduledFor.In(zone).Format(" Jan 2 15:04")
	p.mu.Unlock()
	return banktest.Taking(300*time.Millisecond)(ctx, a)
}

func TestScheduleOn_BillsAYear_Soak_Slow(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates hours of a cluster")
	}
	customers, months := 2000, 12
	if !soak.Long() {
		customers, months = 150, 4 // the clocks change before the fourth
	}
	zones := strings.Fields("Australia/Sydney Asia/Kolkata Europe/Zurich America/New_York America/Los_Angeles") // from east to west
	p := &strictProvider{months: map[string]string{}}
	j := &banktest.Jobs{OnPlace: monthlyIn, Work: p.charge}
	j.Run(t, 3, func() {
		j.Nodes.Skip(14 * 24 * time.Hour)
		for i := range customers {
			j.Order(strconv.Itoa(i), zones[i%len(zones)])
		}
		year, first, _ := time.Now().Date()
		for turn := range months * len(zones) {
			zone, _ := time.LoadLocation(zones[turn%len(zones)])
			due := time.Date(year, first+time.Month(1+turn/len(zones)), 1, 9, 0, 0, 0, zone)
			j.Nodes.Skip(time.Until(due) - 20*time.Second)
			testkit.Advance(time.Until(due) + 1500*time.Millisecond)
			if victim := turn % 3; turn%2 == 0 {
				j.Nodes.Kill(victim)
				j.Nodes.Restart(victim)
			} else {
				j.Nodes.Leave(victim)
				j.Nodes.Restart(victim)
			}
			testkit.Advance(time.Minute)
			require.Len(j, p.months, (turn+1)*customers/len(zones), "charges by %v", due)
		}
		charged := map[string]bool{}
		for _, month := range p.months {
			charged[month] = true
			require.Contains(j, month, " 1 09:00")
		}
		assert.Len(j, charged, customers*months)
		for i := range customers {
			require.Len(j, j.Saved(strconv.Itoa(i)).Steps, months)
		}
		assert.Less(j, p.rejected, customers*months/20, "calls over the limit, while members changed")
		j.Log("calls over the limit:", p.rejected)
	}, banktest.Limit(0, 25))
}
