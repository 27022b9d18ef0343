package persistence_test

import (
	"context"
	"errors"
	"strings"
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

// Any mix of renewals from the first time and from the next leaves one occurrence per minute.
func TestSchedule_RenewalsKeepTheSeries_Slow(t *testing.T) {
	choices := []string{"", "first", "next", "first next", "next first", "next next"}
	for _, during := range choices {
		for _, own := range choices {
			for _, after := range choices[:3] {
				t.Run(during+","+own+","+after, func(t *testing.T) { testRenewals(t, during, own, after) })
			}
		}
	}
}

// testRenewals renews a schedule while each occurrence awaits, in its continuation, and after it.
func testRenewals(t *testing.T, during, own, after string) {
	t.Helper()
	var start time.Time
	renew := func(ctx grain.Context, renewals string) (err error) {
		times := map[string]time.Time{"first": start, "next": start.Add(time.Since(start).Truncate(time.Minute) + time.Minute)}
		for from := range strings.FieldsSeq(renewals) {
			err = errors.Join(err, banktest.BillEveryMinute(ctx, times[from]))
		}
		return err
	}
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		if command != "bill" {
			return renew(ctx, command)
		}
		return banktest.Slowly(ctx, 5*time.Second, func() error {
			state.Of[banktest.Savings](ctx).Cents++
			return renew(ctx, own)
		})
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		start = time.Now()
		require.NoError(t, call("first"))
		for minute := range 2 {
			testkit.Advance(3 * time.Second)
			require.NoError(t, call(during))
			testkit.Advance(7 * time.Second)
			require.NoError(t, call(after))
			testkit.Advance(50 * time.Second)
			require.EqualValues(t, minute+1, banktest.SavingsOf(t, store, "ada").Cents)
		}
	})
}

// editingStore passes each commit that has reminders to edit before it saves it.
type editingStore struct {
	*memory.Store

	edit func(*driver.Change)
}

func (s editingStore) Save(ctx context.Context, change *driver.Change) error {
	c := *change
	if len(c.Appointments) > 0 {
		s.edit(&c)
	}
	return s.Store.Save(ctx, &c)
}

// Each renewal arrives while the first occurrence runs, or after it.
func TestSchedule_RenewalSeesTheFinishedOccurrence(t *testing.T) {
	for name, tc := range map[string]struct {
		opts    []cluster.KindOption
		renewal time.Duration // how long the renewing method works first
		edit    func(*driver.Change)
	}{
		"of an earlier release": {edit: dropRecords},
		"in its own batch":      {opts: []cluster.KindOption{state.BatchCommits()}, edit: func(*driver.Change) {}},
		"in an overdue batch": {opts: []cluster.KindOption{state.BatchCommits()}, renewal: 150 * time.Millisecond,
			edit: func(*driver.Change) { <-time.After(100 * time.Millisecond) }},
	} {
		t.Run(name, func(t *testing.T) {
			var start time.Time
			store := editingStore{memory.New(), tc.edit}
			kinds := banktest.Accounts(banktest.Account{Before: func(ctx grain.Context, r *bankpb.TransferRequest) error {
				if r.GetTo() == "bill" {
					<-time.After(2 * time.Second)
					state.Of[banktest.Savings](ctx).Cents++
					return nil
				}
				<-time.After(tc.renewal)
				return banktest.BillEveryMinute(ctx, start)
			}}, tc.opts...)(store)
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				ada := bankpb.NewAccountGrainClient(c.Add(cluster.WithKinds(kinds...)).Cluster, "ada")
				start = time.Now()
				for range 10 {
					_, err := ada.Transfer(t.Context(), &bankpb.TransferRequest{To: "renew"})
					require.NoError(t, err)
					testkit.Advance(time.Second)
				}
				testkit.Advance(10 * time.Second)
				assert.EqualValues(t, 1, banktest.SavingsOf(t, store, "ada").Cents)
			})
		})
	}
}

// dropRecords makes c like a change by v0.4.0, which doesn't store how far a schedule has run.
func dropRecords(c *driver.Change) { c.Schedules = nil }

func TestSchedule_OfAnEarlierReleaseMovesEarlier(t *testing.T) {
	var from time.Time
	store := editingStore{memory.New(), dropRecords}
	kinds := banktest.Accounts(banktest.Account{Before: func(ctx grain.Context, r *bankpb.TransferRequest) error {
		if r.GetTo() == "bill" {
			state.Of[banktest.Savings](ctx).Cents++
			return nil
		}
		return banktest.BillEveryMinute(ctx, from)
	}})(store)
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		ada := bankpb.NewAccountGrainClient(c.Add(cluster.WithKinds(kinds...)).Cluster, "ada")
		for _, from = range []time.Time{time.Now().Add(10 * time.Minute), time.Now()} {
			_, err := ada.Transfer(t.Context(), &bankpb.TransferRequest{To: "set"})
			require.NoError(t, err)
		}
		testkit.Advance(10 * time.Second)
		assert.EqualValues(t, 1, banktest.SavingsOf(t, store, "ada").Cents)
	})
}

// The first occurrence outlasts the interval, and renews the schedule from the second.
func TestSchedule_RenewedAroundALateOccurrence(t *testing.T) {
	for name, requests := range map[string]map[int]string{ // by second
		"after it":  {0: "first", 73: "first"},
		"during it": {0: "first", 30: "second", 68: "first"},
	} {
		t.Run(name, func(t *testing.T) {
			var start time.Time
			var runs atomic.Int32
			banktest.RunCommands(t, func(ctx grain.Context, command string) error {
				switch {
				case command == "first":
					return banktest.BillEveryMinute(ctx, start)
				case command == "second":
					return banktest.BillEveryMinute(ctx, start.Add(time.Minute))
				case runs.Add(1) == 1:
					return banktest.Slowly(ctx, 70*time.Second, func() error { return banktest.BillEveryMinute(ctx, start.Add(time.Minute)) })
				}
				return banktest.Slowly(ctx, 5*time.Second, func() error { return nil })
			}, func(t *testing.T, _ *memory.Store, call func(string, ...cluster.CallOption) error) {
				start = time.Now()
				for second := range 100 {
					if command, ok := requests[second]; ok {
						require.NoError(t, call(command))
					}
					testkit.Advance(time.Second)
				}
				assert.EqualValues(t, 2, runs.Load())
			})
		})
	}
}

func TestSchedule_ContinuesWithOtherOptions_Slow(t *testing.T) {
	others := []cluster.KindOption{state.BatchCommits(), state.Deduplicate(time.Second), state.SafeToRepeat(),
		state.WithRetries(state.RetryPolicy{For: time.Hour})}
	for subset := range 1 << len(others) {
		store := memory.New()
		opts := []cluster.KindOption{state.Keep(store, state.Type[banktest.Savings]{}), cluster.WithIdleTimeout(time.Second)}
		for i, opt := range others {
			if subset&(1<<i) != 0 {
				opts = append(opts, opt)
			}
		}
		var start time.Time
		kind := bankpb.NewAccountFeesKind(func() bankpb.AccountFeesGrain {
			return starter{banktest.Account{Before: func(ctx grain.Context, r *bankpb.TransferRequest) error {
				switch r.GetTo() {
				case "bill":
					return banktest.AddCharge(ctx)
				case "postpone":
					return banktest.BillEveryMinute(ctx, start.Add(time.Hour))
				}
				return banktest.BillEveryMinute(ctx, start)
			}}}
		}, opts...)
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			start = time.Now()
			b := billing{t: t, cluster: c, store: store}
			for _, command := range []string{"renew", "postpone", "renew", "renew"} {
				b.call(command, 25*time.Second)
			}
			assert.Equal(t, 2, b.charges(), "with the options %05b", subset)
		}, testkit.WithKinds(kind))
	}
}
