package contract_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/poison"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// A bug makes the library misbehave. It is planted at the library's boundaries, in what it passes to the
// store or to a caller, so it doesn't depend on the library's source. The zero bug has no effect.
type bug struct {
	corrupt   func(tx *transaction)                    // changes what is saved
	skipsWait bool                                     // a save counts as done once it is sent
	inbox     func(messages []driver.Message)          // changes the posted calls that were read
	durable   func(s state.Store) []cluster.KindOption // replaces state.Durable for the kinds without a journal
	send      func(ctx context.Context, c *cluster.Call, next cluster.CallFunc) (any, error)

	savesFailures bool // the changes of a handler that fails are saved
	claimsOnce    bool // an activation cannot claim its record again
	parksAtOnce   bool // a call is parked when it first fails
	checksLate    bool // a sender learns its receiver's latest change only after the receiver has read the call

	limit       state.Limit          // replaces the limit
	hold        func(h *driver.Hold) // changes what is stored about a call that waits, or that may crash its member
	losesPauses bool                 // the store has no pauses after the fault
	losesQueues bool                 // the store finds no call that waits for its turn, for an hour

	drainTime time.Duration // replaces the drain time
}

// A plant is a bug, the only invariant that it breaks, and a history in which it does.
type plant struct {
	invariant, name, history string
	bug                      bug
}

func corrupting(f func(tx *transaction)) bug { return bug{corrupt: f} }

func durableMeans(opts ...cluster.KindOption) bug {
	return bug{durable: func(s state.Store) []cluster.KindOption {
		return append([]cluster.KindOption{state.Keep(s, state.Type[Ledger]{})}, opts...)
	}}
}

var plants = []plant{
	{"SavedTogether", "posts are left out", "state healthy@5 plain:write", corrupting(func(tx *transaction) { tx.Posted = nil })},
	{"SavedTogether", "schedules are left out", "journal healthy@5 plain:write", corrupting(func(tx *transaction) { tx.Appointments = nil })},
	{"SavedTogether", "index keys are left out", "state healthy@5 plain:write", corrupting(func(tx *transaction) {
		tx.Indexes = []driver.IndexKeys{{Name: tx.Indexes[0].Name}}
	})},

	{"FailureSavesNothing", "an error is not rolled back", "state healthy@5 plain:flaky", bug{savesFailures: true}},
	{"FailureSavesNothing", "a unique key is not claimed", "state+unique healthy@5 plain:race", corrupting(func(tx *transaction) {
		tx.Indexes = []driver.IndexKeys{{Name: tx.Indexes[0].Name, Keys: tx.Indexes[0].Keys}}
	})},

	{"OnlySavedIsSeen", "steps are batched unasked", "state healthy@5 posted:write posted:write",
		durableMeans(state.Deduplicate(0), state.BatchCommits())},
	{"OnlySavedIsSeen", "a stream doesn't wait for the save", "state healthy@5 scheduled:write", bug{skipsWait: true}},

	{"AtMostOnce", "keys are not stored", "state crash@15 plain:write", corrupting(func(tx *transaction) { tx.Replies = nil })},
	{"AtMostOnce", "keys expire early", "state healthy@5 keyed:write", durableMeans(state.Deduplicate(23 * time.Hour))},
	{"AtMostOnce", "principals share their keys", "state healthy@5 keyed:write", bug{
		send: func(ctx context.Context, c *cluster.Call, next cluster.CallFunc) (any, error) {
			return next(cluster.ContextWithPrincipal(ctx, "ada"), c)
		},
	}},

	{"AnswerIsTrue", "a reply doesn't wait for the save", "state healthy@5 plain:erase", bug{skipsWait: true}},
	{"AnswerIsTrue", "an unknown outcome is reported as definite", "state unconfirmed@5 hasty:write", bug{
		send: func(ctx context.Context, c *cluster.Call, next cluster.CallFunc) (any, error) {
			reply, err := next(ctx, c)
			if errors.Is(err, actor.ErrUnknownOutcome) {
				err = actor.ErrNotDelivered
			}
			return reply, err
		},
	}},

	{"RepeatGetsFirstAnswer", "an error is not stored", "state healthy@5 keyed:flaky", corrupting(func(tx *transaction) {
		if len(tx.Posted) == 0 {
			tx.Replies = nil
		}
	})},
	{"RepeatGetsFirstAnswer", "an unstored error reaches the caller", "state healthy@5 keyed:directflaky", bug{
		send: func(ctx context.Context, c *cluster.Call, next cluster.CallFunc) (any, error) {
			reply, err := next(ctx, c)
			if status.Code(err) == codes.Unavailable {
				err = errors.New(ownError + "a1")
			}
			return reply, err
		},
	}},
	{"RepeatGetsFirstAnswer", "only the key is stored", "state healthy@5 keyed:write", corrupting(func(tx *transaction) {
		for i := range tx.Replies {
			tx.Replies[i].Payload = driver.Payload{}
		}
	})},

	{"PostedOnceInOrder", "a call outlasts its save", "state crash@15 posted:write", corrupting(func(tx *transaction) {
		if isFirstRun(tx) {
			tx.Consumed = nil
		}
	})},
	{"PostedOnceInOrder", "a deleted record fences no activation", "state straggler@5 posted:erase", corrupting(func(tx *transaction) {
		tx.Claimed = false
	})},
	{"PostedOnceInOrder", "the newest call comes first", "state healthy@5 posted:write posted:write", bug{inbox: slices.Reverse[[]driver.Message]}},
	{"PostedOnceInOrder", "a call is parked too soon", "state healthy@5 overtaken:flaky", bug{parksAtOnce: true}},
	{"PostedOnceInOrder", "a nudge carries a consumed call", "state healthy@5 overtaken:write", bug{checksLate: true}},
	{"PostedOnceInOrder", "crashes are not counted", besideKiller, bug{hold: func(h *driver.Hold) { h.Crashes = 0 }}},
	{"PostedOnceInOrder", "a call is parked for another's crashes", besideKiller, bug{hold: func(h *driver.Hold) {
		h.Crashes *= poison.Limit
	}}},

	{"OccurrenceOnce", "an occurrence is not recorded with its changes", "state crash@15 scheduled:write", corrupting(func(tx *transaction) {
		tx.Appointments = slices.DeleteFunc(slices.Clone(tx.Appointments), func(a driver.Reminder) bool { return a.At.IsZero() })
	})},
	{"OccurrenceOnce", "a schedule ends after one occurrence", "state healthy@5 recurring:write", corrupting(func(tx *transaction) {
		for i, a := range tx.Appointments {
			if a.Every > 0 {
				tx.Appointments[i].At = time.Time{}
			}
		}
	})},

	{"OccurrenceOnce", "a canceled schedule counts as new", resumed, corrupting(func(tx *transaction) {
		editSchedules(tx, func(s *driver.Schedule) { s.Repeated, s.Last = false, time.Time{} })
	})},
	{"OccurrenceOnce", "a canceled call is retried", withdrawn, corrupting(func(tx *transaction) {
		if slices.ContainsFunc(tx.Appointments, func(a driver.Reminder) bool { return a.At.IsZero() }) {
			tx.Consumed = nil
		}
	})},
	{"OccurrenceOnce", "calls pile up", changed, corrupting(func(tx *transaction) {
		editSchedules(tx, func(s *driver.Schedule) { s.Call = "" })
	})},
	{"OccurrenceOnce", "a calendar keeps its offset from UTC", "state/autumn healthy@5 renewed:write plain:nightly",
		corrupting(func(tx *transaction) { editSchedules(tx, func(s *driver.Schedule) { s.Zone = "Etc/GMT-2" }) })},
	{"OccurrenceOnce", "a skipped local time gets no call", "state/spring healthy@5 renewed:write plain:nightly",
		corrupting(func(tx *transaction) {
			for i, a := range tx.Appointments {
				if times := nights(spring); a.At.Equal(times[0]) {
					tx.Appointments[i].At, tx.Appointments[i].Wake = times[1], times[1]
				}
			}
		})},

	{"OnlyRerunsRepeat", "a direct call is resent under a new key", "state healthy@5 posted:direct", bug{
		send: func(ctx context.Context, c *cluster.Call, next cluster.CallFunc) (any, error) {
			if c.Method == visit.Name {
				_, _ = next(ctx, &cluster.Call{ID: c.ID, Method: c.Method, Message: c.Message})
			}
			return next(ctx, c)
		},
	}},

	{"EraseDeletesAll", "only the state is erased", "state healthy@5 keyed:write plain:erase", corrupting(func(tx *transaction) { tx.erase = false })},

	{"LimitHolds", "calls in progress are not limited", backlog, bug{limit: state.Limit{PerSecond: limit.PerSecond}}},
	{"LimitHolds", "the rate is not limited", backlog, bug{limit: state.Limit{InProgress: limit.InProgress}}},
	{"PauseHolds", "a crash ends a pause", "state/paused crash@15 posted:write scheduled:write", bug{losesPauses: true}},
	{"WaitingEnds", "resuming starts no call", "state/paused crash@15 posted:write", bug{losesQueues: true}},
	{"WaitingIsNoFailure", "waiting starts the retry period", backlog, bug{hold: func(h *driver.Hold) {
		h.Attempts, h.Error = 1, callstatus.Failure{Cause: "waiting", Since: h.Due.Add(-time.Second)}.String()
	}}},
	{"RunningCallsFinish", "a stay ends too soon", "state handover@55 posted:awaitlong", bug{drainTime: time.Millisecond}},
	{"PruningLosesNothing", "a record is not put back", "state pruned@5 plain:write", bug{claimsOnce: true}},
}

// The longer histories of plants.
const (
	besideKiller = "state poisoned@5 delayed:kill posted:awaitlong scheduled:awaitlong"
	resumed      = "state healthy@5 renewed:write plain:every20 plain@25000:cancel plain@30000:every20 plain@45000:cancel"
	withdrawn    = "state healthy@5 renewed:stubborn plain:every20 plain@10000:cancel"
	changed      = "state healthy@5 renewed:stubborn plain:every20 plain@5000:every10 plain@45000:cancel"
	backlog      = "state/limited healthy@5 posted:write posted:write posted:write posted:write posted:write posted:write " +
		"delayed@5000:awaitlong delayed@5000:awaitlong scheduled@5000:awaitlong"
)

func editSchedules(tx *transaction, edit func(s *driver.Schedule)) {
	tx.Schedules = slices.Clone(tx.Schedules)
	for i := range tx.Schedules {
		edit(&tx.Schedules[i])
	}
}

func isFirstRun(tx *transaction) bool {
	return len(tx.Posted) > 0 && decode(tx.Posted[0].Payload.Data) == "a1"
}

// TestPlantedBugs checks that each invariant catches its bugs, and that no other invariant does.
// TestHistories runs the same histories without the bugs.
func TestPlantedBugs(t *testing.T) {
	for _, inv := range allInvariants() {
		if !slices.ContainsFunc(plants, func(p plant) bool { return p.invariant == inv.name }) {
			t.Errorf("%s has no planted bug; add one to plants", inv.name)
		}
	}
	for _, p := range plants {
		t.Run(p.invariant+"/"+p.name, func(t *testing.T) {
			t.Parallel()
			trace := runHistories(t, []history{parseHistory(t, p.history)}, p.bug)[0]
			if got := trace.violations(); len(got) != 1 || got[p.invariant] == "" {
				t.Errorf("violations = %v, want only one of %s\n%s", got, p.invariant, trace.timeline())
			}
		})
	}
}
