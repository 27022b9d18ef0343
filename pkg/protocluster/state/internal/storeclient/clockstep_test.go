package storeclient_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// In these tests, time.Now shows the wrong time, and the right one is off from it. So they fail if a stored time comes from time.Now.

// A step is a fault of some members' clocks.
type step struct {
	members, wrong int
	by             time.Duration
}

func (s step) String() string { return fmt.Sprintf("%d of %d by %v", s.wrong, s.members, s.by) }

// rightTime returns what the database's clock shows.
func (s step) rightTime() time.Time { return time.Now().Add(-s.by) }

// run starts the members with right clocks, and calls f. The function setWrong makes the step, or corrects it.
func (s step) run(t *testing.T, kind func(state.Store) cluster.Kind, f func(t *testing.T, c *testkit.Cluster, setWrong func(bool))) {
	t.Run(s.String(), func(t *testing.T) {
		testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
			store := &server{Store: memory.New()}
			store.skew.Store(int64(-s.by))
			machines := make([]machine, s.members)
			for i := range machines {
				m := &machines[i]
				m.set(-s.by)
				m.Node = c.New(cluster.WithKinds(kind(store)))
				inspect.Of(m.Cluster).ClockSkew = func() time.Duration { return time.Duration(m.skew.Load()) }
				require.NoError(t, m.Join(t.Context()))
			}
			testkit.Advance(2 * time.Second)

			f(t, c, func(wrong bool) {
				for i := range s.wrong {
					if wrong {
						machines[i].set(0)
					} else {
						machines[i].set(-s.by)
					}
				}
			})
		}, testkit.WithLookup(partition.New()))
	})
}

func TestClock_StepLosesNoMessage_Slow(t *testing.T) {
	kind := func(store state.Store) cluster.Kind {
		return cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
			switch ctx.Message() {
			case "send":
				statefixture.AddCent(ctx)
			case "deposit":
				statefixture.AddCent(ctx)
				ctx.Respond(state.Of[statefixture.Account](ctx).Cents)
			}
		}), state.Durable(store, state.Type[statefixture.Account]{}), cluster.Strict())
	}
	const accounts, rounds = 6, 80
	serve := func(t *testing.T, c *testkit.Cluster, setWrong func(bool)) {
		account := func(i int) cluster.Identity { return cluster.Identity{Kind: "account", Identity: fmt.Sprint(i)} }
		caller := c.Node(0).Cluster // its clock is among the wrong ones
		for round := range rounds {
			setWrong(round >= 2 && round < rounds/2)
			for i := range accounts {
				require.NoError(t, cluster.Send(t.Context(), caller, account(i), "send"))
				_, err := cluster.Request[int64](t.Context(), caller, account(i), "deposit")
				require.NoError(t, err, "in round %d", round)
			}
			testkit.Advance(200 * time.Millisecond)
		}

		require.NoError(t, caller.Ready())
		for i := range accounts {
			cents, err := cluster.Request[int64](t.Context(), caller, account(i), "deposit")
			require.NoError(t, err)
			assert.EqualValues(t, 2*rounds+1, cents)
		}
	}
	for members := 1; members <= 3; members++ {
		for wrong := 1; wrong <= members; wrong++ {
			step{members, wrong, 50 * time.Second}.run(t, kind, serve)
			step{members, wrong, -50 * time.Second}.run(t, kind, serve)
		}
	}
}

func TestClock_MemberReturnsWhenTheLastRightClockSteps(t *testing.T) {
	runSite(t, withClock, func(t *testing.T, s site) {
		all := s.start(2)
		all[0].set(day)
		testkit.Advance(3 * time.Second)
		require.Error(t, all[0].Ready())

		all[1].set(day)
		s.deposit(all[1], 1)
		testkit.Advance(10 * time.Second)
		for _, m := range all {
			assert.NoError(t, m.Ready())
			assert.Zero(t, m.wrongCalls.Load())
		}
	})
}

// A diary records when events happen. It is safe for concurrent use.
type diary struct {
	mu     sync.Mutex
	began  time.Time
	events map[string][]time.Duration // rounded down to ten seconds
}

func (d *diary) record(event string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.events[event] = append(d.events[event], time.Since(d.began).Truncate(10*time.Second))
}

// runWithCorrection calls start while all clocks are wrong, corrects them after 35 seconds, and checks the events of 55 seconds.
func (s step) runWithCorrection(t *testing.T, kind func(state.Store, *diary) cluster.Kind, start func(*testing.T, *testkit.Cluster),
	want map[string][]time.Duration,
) {
	d := &diary{events: map[string][]time.Duration{}}
	s.run(t, func(store state.Store) cluster.Kind { return kind(store, d) }, func(t *testing.T, c *testkit.Cluster, setWrong func(bool)) {
		setWrong(true)
		d.began = time.Now()
		start(t, c)
		testkit.Advance(35*time.Second - time.Since(d.began))
		setWrong(false)
		testkit.Advance(20 * time.Second)

		d.mu.Lock()
		defer d.mu.Unlock()
		assert.Equal(t, want, d.events)
	})
}

func seconds(all ...time.Duration) []time.Duration {
	for i := range all {
		all[i] *= time.Second
	}
	return all
}

func TestClock_TimersAndKeysFollowTheWinner_Slow(t *testing.T) {
	for _, s := range []step{{1, 1, day}, {1, 1, -day}, {2, 2, 50 * time.Second}, {2, 2, -50 * time.Second}} {
		kind := func(store state.Store, d *diary) cluster.Kind {
			return cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
				switch m := ctx.Message().(type) {
				case string:
					d.record(m)
					statefixture.AddCent(ctx)
					if m == "start" {
						assert.NoError(t, setTimers(ctx, s.rightTime()))
					}
					ctx.Respond("done")
				case *state.Reminder:
					d.record(m.Name)
				case *wrapperspb.StringValue:
					d.record(m.GetValue())
				}
			}), state.Durable(store, state.Type[statefixture.Account]{}), state.Deduplicate(25*time.Second), cluster.Strict())
		}
		start := func(t *testing.T, c *testkit.Cluster) {
			for _, command := range []string{"start", "key", "key", "key", "key"} {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				_, err := cluster.Request[string](ctx, c.Node(0).Cluster, statefixture.Ada(), command, cluster.WithIdempotencyKey(command))
				cancel()
				require.NoError(t, err)
				testkit.Advance(7 * time.Second)
			}
		}
		s.runWithCorrection(t, kind, start, map[string][]time.Duration{
			"start": seconds(0), "key": seconds(0), "reminder": seconds(0, 20, 40), "post": seconds(10, 40), "schedule": seconds(10, 30, 50),
		})
	}
}

func setTimers(ctx actor.Context, now time.Time) error {
	self := statefixture.Ada()
	state.Remind(ctx, state.Reminder{Name: "reminder", Every: 20 * time.Second})
	state.Post(ctx, self, wrapperspb.String("post"), state.After(10*time.Second))
	state.Post(ctx, self, wrapperspb.String("post"), state.After(40*time.Second))
	client := grain.NewClient(cluster.FromContext(ctx), self.Kind, self.Identity)
	return grain.Schedule(ctx, client, grain.Method{Name: "Ring"}, wrapperspb.String("schedule"), now.Add(10*time.Second), 20*time.Second)
}

func TestClock_LimitsAndRetriesFollowTheWinner_Slow(t *testing.T) {
	for _, s := range []step{{1, 1, day}, {1, 1, -day}, {2, 2, 50 * time.Second}, {2, 2, -50 * time.Second}} {
		jobs := new(banktest.Jobs)
		kind := func(store state.Store, d *diary) cluster.Kind {
			jobs.Work = func(_ context.Context, a banktest.Attempt) error {
				d.record("charge")
				if a.Identity == "0" && a.FailingFor == 0 {
					return state.RetryAfter(errors.New("declined"), 42*time.Second)
				}
				return nil
			}
			return jobs.Kind(state.Durable(store, state.Type[banktest.Savings]{}), banktest.Limit(0, 1.0/11))
		}
		start := func(t *testing.T, c *testkit.Cluster) {
			jobs.T, jobs.Nodes = t, c
			for i := range 3 {
				jobs.Order(fmt.Sprint(i), "card")
				testkit.Advance(time.Second)
			}
		}
		s.runWithCorrection(t, kind, start, map[string][]time.Duration{"charge": seconds(0, 10, 20, 40)})
	}
}

// While a machine sleeps, the database's clock keeps running, and the member's monotonic clock doesn't.
func TestClock_TellsTheNewTimeRightAfterASleep(t *testing.T) {
	for _, newStore := range []func() driver.Store{withClock, withoutClock} {
		runSite(t, newStore, func(t *testing.T, s site) {
			all := s.start(2)
			for _, m := range all {
				m.set(day)
			}
			if database, hasClock := s.store.(*server); hasClock {
				database.skew.Store(int64(day))
				database.down.Store(true)
				time.AfterFunc(20*time.Second, func() { database.down.Store(false) })
			}

			for _, m := range all {
				now := inspect.Of(m.Cluster).Now()
				assert.WithinDuration(t, time.Now().Add(day), now, time.Second)
			}
		})
	}
}
