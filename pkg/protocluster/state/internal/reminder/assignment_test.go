package reminder_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A plainStore has only the methods that any store may have.
type plainStore struct{ *memory.Store }

func (s plainStore) Base() state.Store { return s }

// An alarmLog records how late the reminders and delayed messages of its kinds arrive.
type alarmLog struct {
	attempts atomic.Int64 // to deliver a reminder

	mu   sync.Mutex
	late []time.Duration
}

// kind returns a kind that answers a request by setting a reminder and posting a delayed message.
func (l *alarmLog) kind(name string, store state.Store) cluster.Kind {
	count := actor.WithReceiverMiddleware(func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			if _, timed := ctx.Deadline(); timed && strings.HasSuffix(fmt.Sprintf("%T", ctx.Message()), "statepb.Reminder") {
				l.attempts.Add(1)
			}
			next(ctx)
		}
	})
	return cluster.NewKind(name, actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case string:
			id, _ := cluster.IdentityOf(ctx)
			at := time.Now().Add(3 * time.Second)
			state.Remind(ctx, state.Reminder{At: at})
			state.Post(ctx, id, at.UnixMilli(), state.After(3*time.Second))
			ctx.Respond(true)
		case *state.Reminder:
			l.add(m.At)
		case int64:
			l.add(time.UnixMilli(m))
			ctx.Respond(true)
		}
	}).With(count), state.Keep(store, state.Type[statefixture.Visits]{}))
}

func (l *alarmLog) add(due time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.late = append(l.late, time.Since(due))
}

func TestJoin_DeliversByItself(t *testing.T) {
	own := cluster.NewKind("reminders", actor.PropsFromFunc(func(actor.Context) {}))
	type members [][]cluster.Kind
	for _, row := range []struct {
		name    string
		members func(kind func(string, state.Store) cluster.Kind, x, y state.Store) members
		late    time.Duration
	}{
		{"the same kinds", func(k func(string, state.Store) cluster.Kind, x, _ state.Store) members {
			return members{{k("a", x), k("b", x)}, {k("b", x), k("a", x)}}
		}, 0},
		{"different kinds", func(k func(string, state.Store) cluster.Kind, x, _ state.Store) members {
			return members{{k("a", x), k("b", x)}, {k("b", x)}, {k("a", x)}}
		}, 0},
		{"two databases", func(k func(string, state.Store) cluster.Kind, x, y state.Store) members {
			return members{{k("a", x), k("b", y)}, {k("a", x), k("b", y)}}
		}, 0},
		{"a database for each member", func(k func(string, state.Store) cluster.Kind, x, y state.Store) members {
			return members{{k("a", x)}, {k("b", y)}}
		}, 0},
		{"two handles on one database", func(k func(string, state.Store) cluster.Kind, x, _ state.Store) members {
			other := plainStore{x.(*memory.Store)}
			return members{{k("a", x), k("b", other)}, {k("a", x), k("b", other)}}
		}, 0},
		{"one member has Reminders", func(k func(string, state.Store) cluster.Kind, x, _ state.Store) members {
			return members{{k("a", x), k("b", x)}, {state.Reminders(x)}}
		}, 0},
		{"one member has NamedReminders", func(k func(string, state.Store) cluster.Kind, x, _ state.Store) members {
			return members{{k("a", x), k("b", x)}, {state.NamedReminders("x", x)}}
		}, 0},
		{"NamedReminders has its own handle", func(k func(string, state.Store) cluster.Kind, x, _ state.Store) members {
			return members{{k("a", x), k("b", x), state.NamedReminders("x", plainStore{x.(*memory.Store)})}}
		}, 0},
		{"the application has a kind named reminders", func(k func(string, state.Store) cluster.Kind, x, _ state.Store) members {
			return members{{k("a", x), k("b", x), own}}
		}, 0},
		{"Reminders is for another database", func(k func(string, state.Store) cluster.Kind, x, y state.Store) members {
			return members{{k("a", x), state.Reminders(x)}, {k("b", y)}}
		}, 30 * time.Second},
	} {
		t.Run(row.name, func(t *testing.T) {
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				var log alarmLog
				for _, kinds := range row.members(log.kind, memory.New(), memory.New()) {
					c.Add(cluster.WithKinds(kinds...))
				}
				c.AwaitMembers(len(c.Nodes()))
				testkit.Advance(10 * time.Second)
				for i := range 40 {
					id := cluster.Identity{Kind: []string{"a", "b"}[i%2], Identity: strconv.Itoa(i)}
					_, err := cluster.Request[bool](t.Context(), c.Node(0).Cluster, id, "set")
					require.NoError(t, err)
				}
				testkit.Advance(time.Minute)
				require.Len(t, log.late, 80)
				assert.LessOrEqual(t, slices.Max(log.late), row.late+1100*time.Millisecond)
				assert.EqualValues(t, 40, log.attempts.Load(), "one scheduler delivers each reminder")
			}, testkit.WithLookup(partition.New()))
		})
	}
}

func TestJoin_HidesItsSchedulers(t *testing.T) {
	var log alarmLog
	kind := log.kind("a", memory.New())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		_, err := cluster.Request[bool](t.Context(), node.Cluster, kind.ID("1"), "set")
		require.NoError(t, err)
		testkit.Advance(10 * time.Second)
		require.Len(t, log.late, 2)
		self, _ := node.Self()
		assert.Equal(t, map[string]int{"a": 1}, node.Loads()[self.ID].Activations)
		assert.EqualValues(t, 1, node.Stats().Activations)
		assert.Equal(t, []string{"a"}, slices.Collect(maps.Keys(node.KindStats())))
	}, testkit.WithKinds(kind))
}

// A new cluster finds the reminders that an earlier one has left.
func TestJoin_DeliversStoredReminders(t *testing.T) {
	var log alarmLog
	kind := log.kind("a", memory.New())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, err := cluster.Request[bool](t.Context(), c.Node(0).Cluster, kind.ID("1"), "set")
		require.NoError(t, err)
		c.Leave(0)
		c.Add()
		testkit.Advance(4 * time.Second)
		assert.Len(t, log.late, 2)
	}, testkit.WithKinds(kind))
}

func TestJoin_SchedulersAreStrictIfAnyKindIs(t *testing.T) {
	var log alarmLog
	store := memory.New()
	eventual := log.kind("a", store)
	cluster.Eventual()(&eventual)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		self, _ := c.Node(0).Self()
		assert.Equal(t, []string{"a", "b", "reminders-for:b"}, self.Kinds)
	}, testkit.WithKinds(eventual, log.kind("b", store)), testkit.WithLookup(partition.New()))
}

type pollCounter struct {
	*memory.Store

	polls atomic.Int64
}

func (s *pollCounter) Due(ctx context.Context, partition int, until time.Time, limit int) ([]driver.Reminder, error) {
	s.polls.Add(1)
	return s.Store.Due(ctx, partition, until, limit)
}

// Schedulers rest once their reminders are gone, and are on time again for the next ones.
func TestJoin_IdleSchedulersRest(t *testing.T) {
	var log alarmLog
	store := &pollCounter{Store: memory.New()}
	kind := log.kind("a", store)
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		for range 2 {
			for i := range 100 {
				_, err := cluster.Request[bool](t.Context(), c.Node(0).Cluster, kind.ID(strconv.Itoa(i)), "set")
				require.NoError(t, err)
			}
			testkit.Advance(30 * time.Second)
			store.polls.Store(0)
			testkit.Advance(time.Minute)
			assert.Less(t, store.polls.Load(), int64(32*60/3))
		}
		require.Len(t, log.late, 400)
		assert.LessOrEqual(t, slices.Max(log.late), 1100*time.Millisecond)
	}, testkit.WithKinds(kind))
}

// A pollTimes is a store that records when schedulers poll.
type pollTimes struct {
	*memory.Store

	mu    sync.Mutex
	polls map[time.Time]int
}

func (s *pollTimes) Due(ctx context.Context, partition int, until time.Time, limit int) ([]driver.Reminder, error) {
	s.mu.Lock()
	s.polls[time.Now()]++
	s.mu.Unlock()
	return s.Store.Due(ctx, partition, until, limit)
}

func (s *pollTimes) take() map[time.Time]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	polls := s.polls
	s.polls = map[time.Time]int{}
	return polls
}

// A store can combine only the calls that arrive together.
func TestJoin_SchedulersPollTogether(t *testing.T) {
	for _, identities := range []int{4, 100} {
		store := &pollTimes{Store: memory.New(), polls: map[time.Time]int{}}
		kind := statefixture.Scripted(nil, state.Durable(store, state.Type[statefixture.Account]{}))
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			for i := range identities { // their schedulers start at different times
				_, err := cluster.Request[bool](t.Context(), c.Node(0).Cluster, kind.ID(strconv.Itoa(i)), statefixture.RemindIn(time.Hour))
				require.NoError(t, err)
				testkit.Advance(13 * time.Millisecond)
			}
			store.take()
			testkit.Advance(10 * time.Second)
			polls := store.take()
			assert.GreaterOrEqual(t, len(polls), 10, "times of polls in ten seconds, with %d identities", identities)
			assert.LessOrEqual(t, len(polls), 12, "times of polls in ten seconds, with %d identities", identities)
		}, testkit.WithKinds(kind))
	}
}
