package storeclient_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const day = 25 * time.Hour

// A machine is a member with a clock that can be set. It counts the member's store calls that go by a wrong time.
type machine struct {
	driver.Store
	*testkit.Node

	skew       atomic.Int64
	wrongCalls atomic.Int64 // those whose time was wrong by more than a minute
}

func (m *machine) set(skew time.Duration) { m.skew.Store(int64(skew)) }

func (m *machine) count(now time.Time) {
	if time.Since(now).Abs() > time.Minute {
		m.wrongCalls.Add(1)
	}
}

func (m *machine) Save(ctx context.Context, c *driver.Change) error {
	for _, r := range c.Replies {
		m.count(r.Expires.Add(-24 * time.Hour))
	}
	return m.Store.Save(ctx, c)
}

func (m *machine) Due(ctx context.Context, slot int, until time.Time, limit int) ([]driver.Reminder, error) {
	if asksForAll := until.Year() > 9000; !asksForAll {
		m.count(until)
	}
	return m.Store.Due(ctx, slot, until, limit)
}

func (m *machine) Inbox(ctx context.Context, q driver.InboxQuery) (driver.InboxPage, error) {
	m.count(q.Now)
	return m.Store.Inbox(ctx, q)
}

func (m *machine) ReplyKeys(ctx context.Context, id cluster.Identity, now time.Time, limit int) ([]driver.Reply, error) {
	m.count(now)
	return m.Store.ReplyKeys(ctx, id, now, limit)
}

func (m *machine) ExpireReplies(ctx context.Context, now time.Time, limit int) (int, error) {
	m.count(now)
	return m.Store.ExpireReplies(ctx, now, limit)
}

// A server is a store with a clock of its own.
type server struct {
	driver.Store

	skew atomic.Int64
	down atomic.Bool // it doesn't tell the time
}

func (s *server) Base() driver.Store { return s }

func (s *server) ServerTime(context.Context, hooks.Key) (time.Time, error) {
	if s.down.Load() {
		return time.Time{}, errors.New("the database is reconnecting")
	}
	return time.Now().Add(time.Duration(s.skew.Load())), nil
}

// A site is a cluster of machines with one store.
type site struct {
	*testkit.Cluster

	t           *testing.T
	store       driver.Store
	consistency cluster.KindOption
}

// runSite runs f with strict kinds, and again with eventual ones.
func runSite(t *testing.T, newStore func() driver.Store, f func(t *testing.T, s site)) {
	run := func(consistency cluster.KindOption, lookup cluster.IdentityLookup) func(*testing.T) {
		return func(t *testing.T) {
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) { f(t, site{c, t, newStore(), consistency}) }, testkit.WithLookup(lookup))
		}
	}
	t.Run("strict", run(cluster.Strict(), partition.New()))
	t.Run("eventual", run(cluster.Eventual(), disthash.New()))
}

func withoutClock() driver.Store { return memory.New() }
func withClock() driver.Store    { return &server{Store: memory.New()} }

func (s site) newMachine() *machine {
	m := &machine{Store: s.store}
	m.Node = s.New(cluster.WithKinds(cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(string); ok {
			statefixture.AddCent(ctx)
			statefixture.RemindIn(time.Hour)(ctx)
			ctx.Respond(state.Of[statefixture.Account](ctx).Cents)
		}
	}), state.Durable(m, state.Type[statefixture.Account]{}), s.consistency)))
	return m
}

// join starts a member whose clock is off by skew.
func (s site) join(skew time.Duration) (*machine, error) {
	m := s.newMachine()
	m.set(skew)
	inspect.Of(m.Cluster).ClockSkew = func() time.Duration { return time.Duration(m.skew.Load()) }
	err := m.Join(s.t.Context())
	testkit.Advance(2 * time.Second)
	return m, err
}

func (s site) start(n int) (all []*machine) {
	for range n {
		m, err := s.join(0)
		require.NoError(s.t, err)
		all = append(all, m)
	}
	return all
}

// deposit adds a cent to each of 20 accounts through m, and checks their balances.
func (s site) deposit(m *machine, want int64) {
	s.t.Helper()
	for i := range 20 {
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
		id, key := cluster.Identity{Kind: "account", Identity: fmt.Sprint(i)}, cluster.WithIdempotencyKey(fmt.Sprint(want))
		cents, err := cluster.Request[int64](ctx, m.Cluster, id, "deposit", key)
		cancel()
		require.NoError(s.t, err)
		require.Equal(s.t, want, cents)
	}
}

func TestClock_WrongMemberCannotJoin(t *testing.T) {
	for _, skew := range []time.Duration{time.Minute, day, -day} {
		t.Run(skew.String(), func(t *testing.T) {
			runSite(t, withoutClock, func(t *testing.T, s site) {
				healthy := s.start(1)[0]
				s.deposit(healthy, 1)

				odd, err := s.join(skew)
				require.ErrorIs(t, err, grains.ErrWrongClock)
				assert.ErrorContains(t, err, skew.Abs().String())
				assert.Zero(t, odd.wrongCalls.Load())
				assert.NoError(t, healthy.Ready())
				s.deposit(healthy, 2)
			})
		})
	}
}

func TestClock_MemberStepsAsideUntilItsClockIsCorrected_Slow(t *testing.T) {
	for _, members := range []int{2, 3} {
		for _, skew := range []time.Duration{day, -day} {
			t.Run(fmt.Sprint(members, "/", skew), func(t *testing.T) {
				runSite(t, withoutClock, func(t *testing.T, s site) {
					all := s.start(members)
					odd, healthy := all[0], all[1] // the oldest member jumps
					s.deposit(healthy, 1)

					odd.set(skew)
					s.deposit(healthy, 2)
					for range 60 {
						testkit.Advance(time.Second)
						require.NoError(t, healthy.Ready())
					}
					require.ErrorIs(t, odd.Ready(), grains.ErrWrongClock)
					assert.Zero(t, odd.wrongCalls.Load())
					s.deposit(healthy, 3)

					odd.set(0)
					testkit.Advance(30 * time.Second)
					require.NoError(t, odd.Ready())
					s.deposit(odd, 4)
				})
			})
		}
	}
}

func TestClock_ClusterFollowsACorrectionOfAllClocks(t *testing.T) {
	for _, members := range []int{1, 2, 3} {
		for _, gap := range []time.Duration{0, 20 * time.Second} {
			t.Run(fmt.Sprint(members, "/", gap), func(t *testing.T) {
				runSite(t, withoutClock, func(t *testing.T, s site) {
					all := s.start(members)
					s.deposit(all[0], 1)
					for _, m := range all {
						if m.set(day); gap > 0 {
							testkit.Advance(gap)
						}
					}
					if gap > 0 {
						testkit.Advance(time.Minute)
					}

					s.deposit(all[0], 2)
					for _, m := range all {
						assert.NoError(t, m.Ready())
					}
				})
			})
		}
	}
}

func TestClock_DatabaseIsAWitness(t *testing.T) {
	runSite(t, withClock, func(t *testing.T, s site) {
		_, err := s.join(day)
		require.ErrorContains(t, err, `it is 25h0m0s ahead of the database of kind "account"`)

		lone := s.start(1)[0]
		lone.set(day)
		testkit.Advance(time.Minute)
		require.NoError(t, lone.Ready())
		s.deposit(lone, 1)
		assert.Zero(t, lone.wrongCalls.Load())

		lone.set(0)
		testkit.Advance(30 * time.Second)
		s.deposit(lone, 2)
	})
}

func TestClock_MembersOfOneMachineCannotOutvoteTheDatabase_Slow(t *testing.T) {
	for _, others := range []int{0, 1} {
		runSite(t, withClock, func(t *testing.T, s site) {
			together, healthy := s.start(3), s.start(others)
			s.deposit(together[0], 1)
			for _, m := range together {
				m.set(day)
			}
			testkit.Advance(time.Minute)

			for _, m := range together {
				if others > 0 {
					require.ErrorIs(t, m.Ready(), grains.ErrWrongClock)
				} else {
					require.NoError(t, m.Ready())
				}
			}
			all := append(together, healthy...)
			s.deposit(all[len(all)-1], 2)
			for _, m := range together {
				assert.Zero(t, m.wrongCalls.Load())
			}

			for _, m := range together {
				m.set(0)
			}
			testkit.Advance(time.Minute)
			s.deposit(together[0], 3)
		})
	}
}

func TestClock_WrongDatabaseStopsNoMember(t *testing.T) {
	runSite(t, withClock, func(t *testing.T, s site) {
		first := s.start(1)[0]
		s.store.(*server).skew.Store(int64(day))
		testkit.Advance(time.Minute)
		s.deposit(first, 1)
		first.set(2 * time.Second) // a small step, as by NTP
		s.deposit(first, 2)
		s.deposit(s.start(1)[0], 3)
	})
}

func TestClock_JoinsMembersThatDoNotTellTheirTime(t *testing.T) {
	runSite(t, withClock, func(t *testing.T, s site) {
		require.NoError(t, s.newMachine().Join(t.Context()))
		_, err := s.join(day)
		require.ErrorIs(t, err, grains.ErrWrongClock)
		s.deposit(s.start(1)[0], 1)
	})
}
