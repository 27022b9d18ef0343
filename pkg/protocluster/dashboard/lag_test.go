package dashboard_test

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/example/gen/billingpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The alert rules are tested for every sort of work in package monitor, with promtool.

// raise stores an event for each of the given accounts.
func (s *shop) raise(accounts ...string) {
	s.t.Helper()
	for _, name := range accounts {
		require.NoError(s.t, s.store.Save(s.t.Context(), &driver.Change{ID: cluster.Identity{Kind: "account", Identity: name}, Version: 1,
			Keep: true, Events: []driver.Value{{Type: 1, JSON: []byte("1")}}}))
	}
}

func TestWork_NamesTheEventThatAProjectionIsStuckAt(t *testing.T) {
	for _, hangs := range []bool{false, true} {
		shopping(t, func(t *testing.T, s *shop) {
			fixed, fix := context.WithCancel(t.Context())
			totals := state.Projection("totals", s.store, "account", state.Type[int]{}, func(ctx context.Context, e state.Event, _ *int) error {
				switch {
				case e.ID.Identity != "<bad>" || fixed.Err() != nil:
				case hangs:
					<-fixed.Done()
				default:
					return errors.New("value too long")
				}
				return ctx.Err()
			})
			s.add(cluster.WithKinds(totals))
			s.raise("good", "<bad>", "later")
			testkit.Advance(90 * time.Second)
			assert.Regexp(t, `projection-totals +account +1 +1 min 30 s +event 1 of account/<bad>, at position 2`, s.admin("work", "", ""))
			assert.Contains(t, s.admin("members", "", ""), "projection-totals is 1 min")
			_, page := s.visitConsole("/work", nil)
			assert.Contains(t, page, "account/&lt;bad&gt;")
			assert.NotContains(t, s.admin("kinds", "", ""), "protocluster.projection")

			fix()
			testkit.Advance(35 * time.Second)
			assert.Regexp(t, `projection-totals +account +3 +- +-`, s.admin("work", "", ""))
			assert.Contains(t, s.admin("members", "", ""), "Healthy")
		})
	}
}

func TestWork_ShowsAProjectionWithoutAHostUntilItIsDropped(t *testing.T) {
	shopping(t, func(t *testing.T, s *shop) {
		s.add(cluster.WithKinds(state.Projection("old", s.store, "account", state.Type[int]{},
			func(context.Context, state.Event, *int) error { return nil })))
		s.Leave(3)
		s.raise("1")
		testkit.Advance(90 * time.Second)
		assert.Contains(t, s.admin("work", "", ""), "no member hosts it. If you have removed or renamed it, run the admin command drop -kind")
		assert.Contains(t, s.text(&dashboardpb.AskRequest{Command: "drop-kind", Argument: "projection-old", Apply: true}), "no longer measured")
		assert.NotContains(t, s.admin("work", "", ""), "projection-old")
	})
}

func TestWork_FindsAFailingCallAmongDelayedOnes(t *testing.T) {
	shopping(t, func(t *testing.T, s *shop) {
		now, change := time.Now().Truncate(time.Millisecond), &driver.Change{ID: cluster.Identity{Kind: "importer", Identity: "1"}, Version: 1}
		for i := range 1500 {
			change.Posted = append(change.Posted, driver.Message{ID: rand.Text(), To: billingpb.OrderGrainID(strconv.Itoa(i)), From: change.ID,
				Method: billingpb.OrderGrainChargeMethod.Name(), Due: now.Add(time.Minute), Delayed: true, Wake: now.Add(time.Minute)})
		}
		change.Posted = append(change.Posted, driver.Message{ID: "9", To: billingpb.OrderGrainID("z"), From: change.ID, // in no sample
			Method: billingpb.OrderGrainChargeMethod.Name(), Due: now, Wake: now.Add(time.Hour)})
		require.NoError(t, s.store.Save(t.Context(), change))
		require.NoError(t, s.store.Postpone(t.Context(), driver.Message{ID: "9", Attempts: 1, Error: "slow down", Wake: now.Add(time.Hour)}))
		_, counts := s.work()
		assert.Equal(t, 1, counts["failing"])
	})
}

func TestWork_PointsOutAHungCallWhileItsLimitHasRoom_Slow(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds")
	}
	shopping(t, func(t *testing.T, s *shop) {
		s.place("1", hungCents)
		testkit.Advance(12 * time.Minute)
		assert.Contains(t, s.admin("members", "", ""), "Healthy")
		testkit.Advance(2 * time.Minute)
		assert.Contains(t, s.admin("members", "", ""), "A call of billing.Order.Charge has been running for 13 min")
	}, chargeLimit(state.Limit{InProgress: 2}))
}

func TestWork_ARetryInAMovingQueueIsNoLag(t *testing.T) {
	shopping(t, func(t *testing.T, s *shop) {
		id, now := billingpb.OrderGrainID("unlucky"), time.Now().Truncate(time.Millisecond)
		s.place("1", slices.Repeat([]int64{1}, 20)...)
		m := driver.Message{ID: "retry", From: id, To: id, Method: billingpb.OrderGrainChargeMethod.Name(), Due: now, Wake: now.Add(24 * time.Hour),
			Attempts: 1, Error: callstatus.Failure{Cause: "once", Since: now.Add(-time.Hour)}.String()}
		require.NoError(t, s.store.Save(t.Context(), &driver.Change{ID: id, Version: 1, Posted: []driver.Message{m}}))
		require.NoError(t, s.store.Hold(t.Context(), []driver.Hold{{Message: m, Queued: time.Now()}}))
		_, page := s.visitConsole("/work", nil)
		assert.Contains(t, page, "have been failing for up to 1 h")
		assert.Contains(t, page, "20 calls of billing.Order.Charge wait for its limit")

		testkit.Advance(30 * time.Second)
		lag := func(i int) time.Duration {
			return inspect.Of(s.Node(i).Cluster).Lags()[inspect.Backlog{Kind: orderKind, Work: "calls"}]
		}
		assert.Less(t, max(lag(0), lag(1)), time.Minute)
	}, chargeLimit(state.Limit{PerSecond: 1.0 / 60}))
}

func TestWork_EstimatesTheLargestGroup(t *testing.T) {
	tenant := state.Groups{Of: func(string) string { return "all" }, InProgress: 1}
	shopping(t, func(t *testing.T, s *shop) {
		for i := range 12 {
			s.place(strconv.Itoa(i), slowCents)
		}
		testkit.Advance(time.Minute)
		row, _ := s.work()
		assert.InDelta(t, 600, row.RemainingSeconds, 61)
	}, chargeLimit(state.Limit{InProgress: 100}), state.WithGroups(tenant, billingpb.OrderGrainChargeMethod))
}

func TestWork_AReplayThatAdvancesIsHealthy_Slow(t *testing.T) {
	shopping(t, func(t *testing.T, s *shop) {
		for i := range 200 {
			s.raise(strconv.Itoa(i))
		}
		testkit.Advance(time.Second)
		attempts := 0
		s.add(cluster.WithKinds(state.Projection("new", s.store, "account", state.Type[int]{}, func(ctx context.Context, _ state.Event, _ *int) error {
			if attempts++; attempts%3 == 0 { // progress between slow failures must reset the backoff
				ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
				defer cancel()
				<-ctx.Done()
				return ctx.Err()
			}
			return nil
		})))
		testkit.Advance(3 * time.Minute)
		assert.Regexp(t, `Healthy: .*; projection-new is \d min`, s.admin("members", "", ""))
		assert.Regexp(t, `projection-new +account +1\d\d `, s.admin("work", "", ""))
	})
}
