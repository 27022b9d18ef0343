package dashboard_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/example/gen/billingpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// hungCents is the amount of a charge that never ends, and slowCents that of one that takes a minute.
const hungCents, slowCents = 13, 60

func hang(ctx grain.Context) (*emptypb.Empty, error) {
	return grain.Await(ctx, func(ctx context.Context) (bool, error) {
		<-ctx.Done()
		return false, ctx.Err()
	}, func(_ bool, err error) (*emptypb.Empty, error) { return nil, err })
}

type workRow struct {
	Calls map[string]struct {
		Count         int
		OldestSeconds float64
	}
	Estimated                        bool
	RemainingSeconds, StalledSeconds float64
}

// work returns the census of the only method that has calls.
func (s *shop) work() (row workRow, counts map[string]int) {
	s.t.Helper()
	var list struct{ Methods []workRow }
	_, err := s.command(1, &dashboardpb.AskRequest{Command: "work"}, &list)
	require.NoError(s.t, err)
	require.Len(s.t, list.Methods, 1)
	counts = make(map[string]int)
	for status, t := range list.Methods[0].Calls {
		counts[status] = t.Count
	}
	return list.Methods[0], counts
}

func chargeLimit(l state.Limit) cluster.KindOption {
	return state.WithLimit(l, billingpb.OrderGrainChargeMethod)
}

func TestWork_ShowsCallsThatUseUpTheLimit_Slow(t *testing.T) {
	shopping(t, func(t *testing.T, s *shop) {
		s.place("1", hungCents, 1)
		s.place("2", hungCents, 100)
		s.place("3", 2)
		testkit.Advance(6 * time.Minute)

		row, counts := s.work()
		assert.Equal(t, map[string]int{"running": 2, "behind": 1, "queued": 1, "delayed": 1}, counts)
		assert.InDelta(t, 368, row.Calls["running"].OldestSeconds, 2)
		assert.InDelta(t, 362, row.StalledSeconds, 2)
		_, statuses := s.calls("1")
		assert.Equal(t, []string{"running", "held"}, statuses)
		const stopped = "The queue of billing.Order.Charge has stopped for"
		assert.Contains(t, s.admin("members", "", ""), stopped)
		code, page := s.visitConsole("/work", nil)
		assert.Equal(t, http.StatusOK, code)
		assert.Contains(t, page, stopped)
		inspected := s.inspect(orderKind + "/1")
		assert.Contains(t, inspected, "its handler has been running for 6 min")
		assert.Regexp(t, `2 calls wait for it. The first has this request:\s+{"cents":"13"}`, inspected)
		assert.Greater(t, row.RemainingSeconds, 300.0)

		ids, _ := s.calls("1")
		assert.Contains(t, s.admin("work", "", ""), "the longest is call "+ids[0]+" to billing.Order/1")
		s.admin("drop", ids[0], "")
		assert.ElementsMatch(t, []int64{1, 2}, s.charges())
		assert.NotContains(t, s.inspect(orderKind+"/1"), "waiting for its continuation")
	}, chargeLimit(state.Limit{InProgress: 2}))
}

func TestWork_EstimatesAQueueWithoutTheCallsBehindAFailure(t *testing.T) {
	shopping(t, func(t *testing.T, s *shop) {
		s.setDown(true)
		s.place("dead", slices.Repeat([]int64{1}, 50)...)
		s.setDown(false)
		s.place("healthy", 1, 2)
		row, counts := s.work()
		assert.Equal(t, map[string]int{"failing": 1, "queued": 1, "behind": 50}, counts)
		assert.InDelta(t, 120, row.RemainingSeconds, 1)
	}, chargeLimit(state.Limit{PerSecond: 1.0 / 60}))
}

func TestWork_NamesTheLargestGroups(t *testing.T) {
	tenant := state.Groups{Of: func(identity string) string { return strings.TrimRight(identity, "0123456789") }}
	shopping(t, func(t *testing.T, s *shop) {
		s.place("running1", hungCents)
		s.place("small1", 1)
		s.place("<large>\n1", 1, 2)
		s.place("<large>\n2", 1)
		text := s.admin("work", "", "")
		assert.Regexp(t, `(?s)Groups with the most waiting calls.*Charge +<large>\\n +3\n.*Charge +small +1`, text)
		_, page := s.visitConsole("/work", nil)
		assert.Contains(t, page, "&lt;large&gt;")
	}, chargeLimit(state.Limit{InProgress: 1}), state.WithGroups(tenant, billingpb.OrderGrainChargeMethod))
}

func TestWork_ShowsACallThatAsksForALongDelay_Slow(t *testing.T) {
	shopping(t, func(t *testing.T, s *shop) {
		s.setDown(true)
		s.place("1", 1, 2, 3)
		testkit.Advance(6 * time.Minute)
		_, counts := s.work()
		assert.Equal(t, map[string]int{"failing": 1, "behind": 2}, counts)
		assert.Regexp(t, `have been failing for up to 6 min \d+ s: .*the provider is down`, s.admin("work", "", ""))
		failing := func(i int) time.Duration { return inspect.Of(s.Node(i).Cluster).OutboxFailing.ByKind()[orderKind] }
		assert.Greater(t, max(failing(0), failing(1)), 5*time.Minute)
	})
}

func TestWork_EstimatesALargeBacklog_Slow(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds")
	}
	shopping(t, func(t *testing.T, s *shop) {
		s.setDown(true)
		s.place("failing", 1)
		s.setDown(false)
		const calls = 20_000
		now := time.Now().Truncate(time.Millisecond)
		change := &driver.Change{ID: cluster.Identity{Kind: "importer", Identity: "1"}, Version: 1, Keep: true}
		var holds []driver.Hold
		for i := range calls {
			m := driver.Message{ID: rand.Text(), To: billingpb.OrderGrainID(strconv.Itoa(i)), From: change.ID, Method: billingpb.OrderGrainChargeMethod.Name(),
				Due: now, Delayed: true, Wake: now.Add(24 * time.Hour)}
			if i%2 == 0 { // as a schedule makes it
				m.ID = fmt.Sprintf("%x-1", uint64(i)*0x9e3779b97f4a7c15>>1)
			}
			change.Posted = append(change.Posted, m)
			holds = append(holds, driver.Hold{Message: m, Queued: now.Add(-time.Duration(calls-i) * time.Second)})
		}
		require.NoError(t, s.store.Save(t.Context(), change))
		require.NoError(t, s.store.Hold(t.Context(), holds))

		row, counts := s.work()
		assert.True(t, row.Estimated)
		assert.InEpsilon(t, calls, counts["queued"], 0.15)
		assert.Equal(t, 1, counts["failing"], "a rare call must not be missed")
		assert.InDelta(t, calls, row.Calls["queued"].OldestSeconds, 1)
		assert.InEpsilon(t, calls*60, row.RemainingSeconds, 0.15)
		assert.Regexp(t, `Charge +all +~\d\d,000`, s.admin("work", "", ""))
		testkit.Advance(21 * time.Second)
		assert.Regexp(t, `Healthy: .*; ~\d\d,000 calls of billing.Order.Charge wait for its limit, and need about 1\d d`, s.admin("members", "", ""))
	}, chargeLimit(state.Limit{PerSecond: 1.0 / 60}),
		state.WithGroups(state.Groups{Of: func(string) string { return "all" }}, billingpb.OrderGrainChargeMethod))
}

func TestInspect_ShowsAStay(t *testing.T) {
	shopping(t, func(t *testing.T, s *shop) {
		s.place("1", hungCents)
		ids, _ := s.calls("1")
		host := s.NodeOf(s.Node(0), billingpb.OrderGrainID("1"))
		var leaving sync.WaitGroup
		defer leaving.Wait()
		leaving.Go(func() { assert.NoError(t, s.Node(host).Leave(t.Context())) })
		testkit.Advance(3 * time.Second)
		const stays = `It has to move, but is staying for a call of Charge \(ID %s, running for .+\), until \d\d:\d\d:\d\d UTC at the latest \(in 7`
		assert.Regexp(t, fmt.Sprintf(stays, ids[0]), s.inspect(orderKind+"/1"))
	})
}
