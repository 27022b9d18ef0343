package grain_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// billEveryMinute schedules the command "bill" from the given time.
func billEveryMinute(ctx grain.Context, from time.Time) error {
	return grain.Schedule(ctx, grain.NewClient(ctx.Cluster(), bankpb.AccountGrainKind, "ada"),
		grain.Method{Name: bankpb.AccountGrainTransferMethod}, &bankpb.TransferRequest{To: "bill"}, from, time.Minute)
}

func TestSchedule_RenewedFromItsNextTimeDoesNotRewindLater(t *testing.T) {
	for _, renewer := range []string{"bill", "another method"} {
		t.Run(renewer, func(t *testing.T) {
			var start time.Time
			runCommands(t, func(ctx grain.Context, command string) error {
				if command == "bill" {
					state.Of[savings](ctx).Cents++
				}
				switch command {
				case renewer:
					return billEveryMinute(ctx, start.Add(time.Minute))
				case "start":
					return billEveryMinute(ctx, start)
				}
				return nil
			}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
				start = time.Now()
				for _, command := range []string{"start", "another method", "start"} {
					require.NoError(t, call(command))
					testkit.Advance(5 * time.Second)
				}
				assert.EqualValues(t, 1, savingsOf(t, store, "ada").Cents)
				testkit.Advance(time.Minute)
				assert.EqualValues(t, 2, savingsOf(t, store, "ada").Cents)
			})
		})
	}
}

// editingStore passes the reminders of each commit to edit before it saves them.
type editingStore struct {
	*memory.Store

	edit func(*state.Appointment)
}

func (s editingStore) Save(ctx context.Context, change *state.Change) error {
	c := *change
	c.Appointments = slices.Clone(c.Appointments)
	for i := range c.Appointments {
		s.edit(&c.Appointments[i])
	}
	return s.Store.Save(ctx, &c)
}

// Each renewal arrives while the first occurrence runs, or after it.
func TestSchedule_RenewalSeesTheFinishedOccurrence(t *testing.T) {
	for name, tc := range map[string]struct {
		opts    []cluster.KindOption
		renewal time.Duration // how long the renewing method works first
		edit    func(*state.Appointment)
	}{
		"of an earlier release": {edit: func(a *state.Appointment) { a.Serial = a.Serial>>32 | 1 }},
		"in its own batch":      {opts: []cluster.KindOption{state.BatchCommits()}, edit: func(*state.Appointment) {}},
		"in an overdue batch": {opts: []cluster.KindOption{state.BatchCommits()}, renewal: 150 * time.Millisecond,
			edit: func(*state.Appointment) { <-time.After(100 * time.Millisecond) }},
	} {
		t.Run(name, func(t *testing.T) {
			var start time.Time
			store := editingStore{memory.New(), tc.edit}
			kinds := accounts(account{func(ctx grain.Context, r *bankpb.TransferRequest) error {
				if r.GetTo() == "bill" {
					<-time.After(2 * time.Second)
					state.Of[savings](ctx).Cents++
					return nil
				}
				<-time.After(tc.renewal)
				return billEveryMinute(ctx, start)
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
				assert.EqualValues(t, 1, savingsOf(t, store, "ada").Cents)
			})
		})
	}
}
