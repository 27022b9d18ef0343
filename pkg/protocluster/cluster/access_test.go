package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A storeLink is one member's connection to a shared store. Each call first suffers the faults of reads or writes, which hold no data.
type storeLink struct {
	state.Store

	reads, writes *memory.Store
}

func (l *storeLink) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	if _, err := l.reads.Load(ctx, id, actor.Token{}); err != nil {
		return driver.Record{}, err
	}
	return l.Store.Load(ctx, id, token)
}

func (l *storeLink) Save(ctx context.Context, c *driver.Change) error {
	if _, err := l.writes.Load(ctx, c.ID, actor.Token{}); err != nil {
		return err
	}
	return l.Store.Save(ctx, c)
}

func (l *storeLink) refuse() {
	l.reads.Down(errors.New("login refused"))
	l.writes.Down(errors.New("login refused"))
}

func (l *storeLink) delay(d time.Duration) {
	l.reads.Slow(d)
	l.writes.Slow(d)
}

func (l *storeLink) hang() { l.delay(time.Hour) }

func (l *storeLink) repair() {
	l.delay(0)
	l.reads.Up()
	l.writes.Up()
}

// linked is a cluster whose kinds are counters. Each kind is named by a letter, and has a store of its own.
type linked struct {
	*testkit.Cluster

	t      *testing.T
	log    *logs
	client *testkit.Node
	links  []map[rune]*storeLink // by member and kind
	busy   []cluster.Identity    // at first, one for each member and kind, in that order
}

// runLinked starts a member for each element of members, which lists its kinds.
func runLinked(t *testing.T, lookup cluster.IdentityLookup, members []string, f func(t *testing.T, c *linked), opts ...cluster.Option) {
	t.Helper()
	log := new(logs)
	count := actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int); ok {
			*state.Of[int](ctx) += n
			ctx.Respond(*state.Of[int](ctx))
		}
	})
	testkit.Run(t, 0, func(t *testing.T, nodes *testkit.Cluster) {
		c := &linked{Cluster: nodes, t: t, log: log}
		stores := map[rune]state.Store{'a': memory.New(), 'b': memory.New()}
		for _, names := range members {
			links := make(map[rune]*storeLink)
			var kinds []cluster.Kind
			for _, name := range names {
				links[name] = &storeLink{stores[name], memory.New(), memory.New()}
				defer links[name].repair()
				kind := cluster.NewKind(string(name), count, state.Keep(links[name], state.Type[int]{}))
				if _, eventual := lookup.(*disthash.Lookup); eventual {
					cluster.Eventual()(&kind)
				}
				kinds = append(kinds, kind)
			}
			c.links = append(c.links, links)
			c.Add(append(opts, cluster.WithKinds(kinds...))...)
		}
		c.client = c.AddClient()
		for member, names := range members {
			for _, name := range names {
				c.busy = append(c.busy, c.identityOn(member, name))
			}
		}
		require.Zero(t, c.change())
		f(t, c)
	}, testkit.WithLookup(lookup), testkit.WithClusterLogger(log.logger()))
}

func (c *linked) identityOn(member int, kind rune) cluster.Identity {
	for i := 0; ; i++ {
		if id := (cluster.Identity{Kind: string(kind), Identity: fmt.Sprint(i)}); c.NodeOf(c.client, id) == member {
			return id
		}
	}
}

// change increments each busy counter, and returns the number of failures. It takes a second.
func (c *linked) change() int64 {
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Second)
	defer cancel()
	var failures atomic.Int64
	var all sync.WaitGroup
	for _, id := range c.busy {
		all.Go(func() {
			if _, err := cluster.Request[int](ctx, c.client.Cluster, id, 1); err != nil {
				failures.Add(1)
			}
		})
	}
	all.Wait()
	<-ctx.Done()
	return failures.Load()
}

func (c *linked) changeFor(d time.Duration) {
	for range d / time.Second {
		c.change()
	}
}

func TestAccess_MemberWithoutItsStoreStepsAside(t *testing.T) {
	three := []string{"a", "a", "a"}
	for _, row := range []struct {
		name      string
		lookup    cluster.IdentityLookup
		members   []string
		fault     func(*storeLink)
		idlePeers bool
	}{
		{"refused", partition.New(), three, (*storeLink).refuse, false},
		{"hung", partition.New(), three, (*storeLink).hang, false},
		{"eventual", disthash.New(), three, (*storeLink).hang, false},
		{"idle peers", partition.New(), three, (*storeLink).refuse, true},
		{"one of two stores", partition.New(), []string{"ab", "a", "b"}, (*storeLink).hang, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			runLinked(t, row.lookup, row.members, func(t *testing.T, c *linked) {
				if row.idlePeers {
					c.busy = c.busy[:1]
				}
				row.fault(c.links[0]['a'])
				c.changeFor(29 * time.Second)
				for second := range 30 {
					require.Zero(t, c.change(), "failures after %d s", 30+second)
				}
				require.ErrorContains(t, c.Node(0).Ready(), `cannot reach a state store that other members can: kind "a"`)
				require.NotErrorIs(t, c.Node(0).Ready(), cluster.ErrStranded)

				c.links[0]['a'].repair()
				testkit.Advance(10 * time.Second)
				require.NoError(t, c.Node(0).Ready())
				assert.Len(t, c.client.View().Members, len(row.members))
				assert.Zero(t, c.change())
			})
		})
	}
}

// Such a member cannot write the view in which it leaves.
func TestAccess_MemberWithoutTheViewStoreIsRemoved(t *testing.T) {
	for _, row := range []struct {
		members int
		lost    []int
	}{{3, []int{0}}, {5, []int{0, 1}}, {7, []int{6}}} {
		t.Run(fmt.Sprint(row.lost, " of ", row.members), func(t *testing.T) {
			runLinked(t, partition.New(), slices.Repeat([]string{"a"}, row.members), func(t *testing.T, c *linked) {
				var ids []string
				for _, i := range row.lost {
					ids = append(ids, c.Node(i).System().ID())
					c.links[i]['a'].hang()
				}
				c.Agent.Store().Stall(ids...)
				c.changeFor(29 * time.Second)
				require.Zero(t, c.change())
				require.Len(t, c.client.View().Members, row.members-len(row.lost))

				c.Agent.Store().Heal(ids...)
				for _, i := range row.lost {
					c.links[i]['a'].repair()
				}
				testkit.Advance(15 * time.Second)
				assert.Len(t, c.client.View().Members, row.members)
				assert.Zero(t, c.change())
			})
		})
	}
}

// Of three members, the second stays healthy, so the last one decides whether the first has a working majority.
func TestAccess_MovesNothing_Slow(t *testing.T) {
	three := []string{"a", "a", "a"}
	for _, row := range []struct {
		name    string
		members []string
		fault   func(c *linked, first, last *storeLink) // gets those members' links for kind a
	}{
		{"an outage", three, func(_ *linked, first, last *storeLink) {
			first.refuse()
			last.hang()
		}},
		{"an outage with an idle peer", three, func(c *linked, first, last *storeLink) {
			c.busy = c.busy[:1]
			first.refuse()
			last.refuse()
		}},
		{"a late recovery from an outage", three, func(c *linked, first, last *storeLink) {
			c.busy = c.busy[:1]
			first.refuse()
			last.refuse()
			c.changeFor(20 * time.Second)
			last.repair()
			c.changeFor(10 * time.Second)
			first.repair()
		}},
		{"an overload that starves one member", three, func(_ *linked, first, last *storeLink) {
			first.hang()
			last.delay(700 * time.Millisecond)
		}},
		{"an overload that lets only saves through", three, func(c *linked, first, _ *storeLink) {
			c.busy = c.busy[:1]
			for i := range 10 {
				c.busy = append(c.busy, cluster.Identity{Kind: "a", Identity: fmt.Sprint("inactive", i)})
			}
			first.reads.Slow(time.Hour)
		}},
		{"a peer that can only read", three, func(_ *linked, first, last *storeLink) {
			first.hang()
			last.writes.Slow(time.Hour)
		}},
		{"a peer whose saves are rejected", three, func(_ *linked, first, last *storeLink) {
			first.refuse()
			last.writes.Down(driver.ErrRefused)
		}},
		{"an idle peer whose reads are rejected", three, func(c *linked, first, last *storeLink) {
			c.busy = c.busy[:1]
			first.refuse()
			last.reads.Down(driver.ErrRefused)
		}},
		{"an outage of the view store", three, func(c *linked, first, _ *storeLink) {
			first.refuse()
			c.Agent.Store().Stall()
		}},
		{"half of the members", []string{"a", "a", "a", "a"}, func(_ *linked, first, last *storeLink) {
			first.refuse()
			last.refuse()
		}},
		{"most of the voters", slices.Repeat([]string{"a"}, 7), func(c *linked, _, _ *storeLink) {
			for _, links := range c.links[:3] {
				links['a'].refuse()
			}
		}},
		{"one of two members", []string{"a", "a"}, func(_ *linked, first, _ *storeLink) { first.refuse() }},
		{"a lone member", []string{"a"}, func(_ *linked, first, _ *storeLink) { first.refuse() }},
		{"peers with a different store", []string{"a", "b", "b"}, func(_ *linked, first, _ *storeLink) { first.refuse() }},
		{"the only host of another kind", []string{"ab", "a", "a"}, func(_ *linked, first, _ *storeLink) { first.refuse() }},
		{"each loses a different store", []string{"ab", "ab", "ab"}, func(c *linked, first, _ *storeLink) {
			first.refuse()
			c.links[1]['b'].refuse()
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			runLinked(t, partition.New(), row.members, func(t *testing.T, c *linked) {
				epoch := c.client.View().Epoch
				row.fault(c, c.links[0]['a'], c.links[len(c.links)-1]['a'])
				c.changeFor(45 * time.Second)
				assert.Equal(t, epoch, c.client.View().Epoch)
				assert.NoError(t, c.Node(0).Ready())
				c.Agent.Store().Heal()
			})
		})
	}
}

func TestAccess_MemberStaysOutUntilItsStoreAnswers_Slow(t *testing.T) {
	const longWait = 90 * time.Second // by then, a joining node has replaced members that are down
	for name, stop := range map[string]func(c *linked, i int){
		"its peers crash": func(c *linked, i int) { c.Crash(i) },
		"its peers leave": func(c *linked, i int) { c.Leave(i) },
	} {
		t.Run(name, func(t *testing.T) {
			runLinked(t, partition.New(), []string{"a", "a", "a"}, func(t *testing.T, c *linked) {
				c.links[0]['a'].refuse()
				c.changeFor(25 * time.Second)
				stop(c, 1)
				stop(c, 2)
				testkit.Advance(longWait)
				for _, m := range c.client.View().Members {
					require.NotEqual(t, testkit.NodeAddress(0), m.Address)
				}

				c.links[0]['a'].repair()
				c.links[0]['a'].delay(600 * time.Millisecond)
				testkit.Advance(longWait)
				assert.NoError(t, c.Node(0).Ready())
			})
		})
	}
}

func TestAccess_MemberThatIsNotRemovedResumesItsOtherKinds(t *testing.T) {
	runLinked(t, partition.New(), []string{"ab", "ab", "ab"}, func(t *testing.T, c *linked) {
		c.links[0]['a'].refuse()
		c.Agent.Store().Stall(c.Node(0).System().ID())
		for i := 0; c.Node(0).Ready() == nil; i++ {
			require.Less(t, i, 30)
			c.change()
		}
		c.Agent.Store().Stall()
		defer c.Agent.Store().Heal()
		testkit.Advance(10 * time.Second)
		c.busy = c.busy[1:]
		for range 15 {
			require.Zero(t, c.change())
		}
		assert.Len(t, c.client.View().Members, 3)
	})
}

func TestAccess_RepeatedLossDoesNotBlameTheCPU(t *testing.T) {
	runLinked(t, partition.New(), []string{"a", "a", "a"}, func(t *testing.T, c *linked) {
		for range 3 {
			c.busy[0] = c.identityOn(0, 'a')
			c.links[0]['a'].refuse()
			for range 20 {
				c.change()
			}
			require.Error(t, c.Node(0).Ready())
			c.links[0]['a'].repair()
			require.NoError(t, c.Node(0).AwaitReady(within(t, time.Minute)))
			testkit.Advance(time.Second)
		}
		assert.Len(t, c.log.lines("cannot reach its state store"), 3)
		assert.Empty(t, c.log.lines("CPU"))
	})
}
