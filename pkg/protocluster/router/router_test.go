package router_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/router"
)

// key is a message that is routed by its hash.
type key string

func (k key) Hash() string { return string(k) }

// testSystem is a system whose routees record their messages.
type testSystem struct {
	*actor.System

	mu  sync.Mutex
	got map[string][]any // by routee
}

// bubble runs f in a synctest bubble with a new testSystem.
func bubble(t *testing.T, f func(t *testing.T, o *testSystem)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		o := &testSystem{System: actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler))), got: map[string][]any{}}
		defer func() {
			if err := o.Shutdown(context.Background()); err != nil {
				t.Error(err)
			}
		}()
		f(t, o)
	})
}

func (o *testSystem) routee() *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case int, string, key:
			o.mu.Lock()
			defer o.mu.Unlock()
			o.got[ctx.Self().ID] = append(o.got[ctx.Self().ID], m)
			if ctx.Sender() != nil {
				ctx.Respond(ctx.Self().ID)
			}
		}
	})
}

// spawnRoutees starts n actors named a, b and so on.
func (o *testSystem) spawnRoutees(t testing.TB, n int) []*actor.PID {
	t.Helper()
	var pids []*actor.PID
	for i := range n {
		pid, err := o.SpawnNamed(o.routee(), string(rune('a'+i)))
		if err != nil {
			t.Fatal(err)
		}
		pids = append(pids, pid)
	}
	return pids
}

// taken returns the messages received since the last call, sorted by routee.
func (o *testSystem) taken() string {
	synctest.Wait()
	o.mu.Lock()
	defer o.mu.Unlock()
	var all []string
	for _, id := range slices.Sorted(maps.Keys(o.got)) {
		all = append(all, fmt.Sprintf("%s%v", id, o.got[id]))
	}
	clear(o.got)
	return strings.Join(all, " ")
}

func (o *testSystem) check(t testing.TB, want string) {
	t.Helper()
	if got := o.taken(); got != want {
		t.Errorf("the routees got %s, want %s", got, want)
	}
}

func (o *testSystem) routees(t testing.TB, pid *actor.PID) []*actor.PID {
	t.Helper()
	reply, err := actor.Ask[*router.Routees](t.Context(), o.System, pid, &router.GetRoutees{})
	if err != nil {
		t.Fatal(err)
	}
	return reply.PIDs
}

func TestRoundRobin(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		pid := o.Spawn(router.NewRoundRobinGroup(o.spawnRoutees(t, 3)...))
		for n := range 7 {
			o.Send(pid, n)
		}
		o.check(t, "a[0 3 6] b[1 4] c[2 5]")
	})
}

func TestRandom_Spreads(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		const routees, each = 5, 1000
		pid := o.Spawn(router.NewRandomGroup(o.spawnRoutees(t, routees)...))
		for n := range routees * each {
			o.Send(pid, n)
		}
		synctest.Wait()
		for id, got := range o.got { // six standard deviations
			if n := len(got); n < each-170 || n > each+170 {
				t.Errorf("%s got %d messages, want about %d", id, n, each)
			}
		}
	})
}

func TestToAll_AndBroadcast(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		spawnRoutees := o.spawnRoutees(t, 3)
		o.Send(o.Spawn(router.NewBroadcastGroup(spawnRoutees...)), "x")
		o.check(t, "a[x] b[x] c[x]")
		o.Send(o.Spawn(router.NewRoundRobinGroup(spawnRoutees...)), &router.Broadcast{Message: "y"})
		o.check(t, "a[y] b[y] c[y]")
	})
}

func TestConsistentHash(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		const keys = 3000
		pid := o.Spawn(router.NewConsistentHashGroup(o.spawnRoutees(t, 5)...))
		where := func() map[key]string {
			at := map[key]string{}
			for n := range keys {
				k := key(fmt.Sprint("user", n))
				id, err := actor.Ask[string](t.Context(), o.System, pid, k)
				if err != nil {
					t.Fatal(err)
				}
				at[k] = id
			}
			return at
		}
		first := where()
		if !maps.Equal(first, where()) {
			t.Error("the same keys went to different routees")
		}
		share := map[string]int{}
		for _, id := range first {
			share[id]++
		}
		for id, n := range share {
			if n < keys/5*85/100 || n > keys/5*115/100 {
				t.Errorf("%s has %d keys, want %d ± 15 %%", id, n, keys/5)
			}
		}
		o.Send(pid, &router.RemoveRoutee{PID: actor.NewPID("local", "c")})
		for k, id := range where() {
			if was := first[k]; id != was && was != "c" || id == "c" {
				t.Errorf("%s moved from %s to %s, but only c was removed", k, was, id)
			}
		}
		o.Send(pid, &router.AddRoutee{PID: actor.NewPID("local", "c")})
		if !maps.Equal(first, where()) {
			t.Error("c did not get its keys back when it was added again")
		}
		if _, err := o.Ask(t.Context(), pid, "no key"); !errors.Is(err, actor.ErrNotDelivered) {
			t.Errorf("Ask without a hash = %v, want %v", err, actor.ErrNotDelivered)
		}
	})
}

func TestGroup_RemovesStoppedRoutees(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		spawnRoutees := o.spawnRoutees(t, 3)
		spawnRoutees[1] = actor.NewPID("", spawnRoutees[1].ID)
		pid := o.Spawn(router.NewRoundRobinGroup(spawnRoutees...))
		o.Send(pid, 1)
		o.check(t, "a[1]")
		if err := o.StopAndWait(t.Context(), spawnRoutees[1]); err != nil {
			t.Error(err)
		}
		synctest.Wait()
		for n := range 4 {
			o.Send(pid, n)
		}
		o.check(t, "a[1 3] c[0 2]")
		if got := o.routees(t, pid); len(got) != 2 || !got[0].Equal(spawnRoutees[0]) || !got[1].Equal(spawnRoutees[2]) {
			t.Errorf("routees = %v, want a and c", got)
		}
		o.Stop(spawnRoutees[0])
		o.Stop(spawnRoutees[2])
		synctest.Wait()
		if _, err := o.Ask(t.Context(), pid, 1); !errors.Is(err, actor.ErrNotDelivered) {
			t.Errorf("Ask without routees = %v, want %v", err, actor.ErrNotDelivered)
		}
	})
}

func TestGroup_IsIndependentOfRoutees(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		spawnRoutees := o.spawnRoutees(t, 2)
		pid := o.Spawn(router.NewRandomGroup(spawnRoutees...))
		if err := o.PoisonAndWait(t.Context(), pid); err != nil {
			t.Error(err)
		}
		for _, routee := range spawnRoutees {
			if id, err := o.Ask(t.Context(), routee, 1); id != routee.ID || err != nil {
				t.Errorf("Ask = %v, %v, want %s", id, err, routee.ID)
			}
		}
	})
}

func TestPool_PoisonPillWaitsForRoutees(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		handled := 0
		pool := o.Spawn(router.NewRoundRobinPool(1, actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(int); ok {
				<-time.After(time.Second)
				handled++
			}
		})))
		for i := range 100 {
			o.Send(pool, i)
		}
		if err := o.PoisonAndWait(t.Context(), pool); err != nil || handled != 100 {
			t.Errorf("%d messages were handled, want 100; %v", handled, err)
		}
	})
}

// badKey is a message whose Hash panics. That must not lose the routees' queued messages.
type badKey struct{}

func (badKey) Hash() string { panic("oops") }

func TestRouter_RoutingErrors(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		var letters []string
		o.Events().Subscribe(func(event any) { letters = append(letters, event.(*actor.DeadLetter).Reason.Error()) })
		hash := o.Spawn(router.NewConsistentHashPool(1, o.routee()))
		before := o.routees(t, hash)
		for _, c := range []struct {
			router  *actor.PID
			message any
			want    string
		}{
			{hash, "x", "router: no routee selected for string; consistent hashing requires a method Hash() string"},
			{hash, badKey{}, "router: routing router_test.badKey panicked: oops"},
			{o.Spawn(router.NewRoundRobinGroup()), 1, "router: there are no routees"},
			{o.Spawn(router.NewBroadcastGroup()), 1, "router: there are no routees"},
			{o.Spawn(router.NewRandomGroup()), &router.Broadcast{Message: 1}, "router: there are no routees"},
		} {
			_, err := o.Ask(t.Context(), c.router, c.message)
			if !errors.Is(err, actor.ErrNotDelivered) || !strings.HasPrefix(err.Error(), c.want) {
				t.Errorf("Ask(%v) = %v, want %s", c.message, err, c.want)
			}
			letters = nil
			o.Send(c.router, c.message)
			synctest.Wait()
			if len(letters) != 1 || !strings.HasPrefix(letters[0], c.want) {
				t.Errorf("Send(%v): dead letters %q, want %s", c.message, letters, c.want)
			}
		}
		if after := o.routees(t, hash); !after[0].Equal(before[0]) {
			t.Errorf("the pool's routee is %v, want the original %v", after[0], before[0])
		}
	})
}

func TestRouter_AcceptsValueMessages(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		spawnRoutees := o.spawnRoutees(t, 3)
		group := o.Spawn(router.NewRoundRobinGroup(spawnRoutees[:2]...))
		o.Send(group, router.AddRoutee{PID: spawnRoutees[2]})
		o.Send(group, router.RemoveRoutee{PID: spawnRoutees[0]})
		o.Send(group, router.Broadcast{Message: 1})
		o.check(t, "b[1] c[1]")
		if r, err := actor.Ask[*router.Routees](t.Context(), o.System, group, router.GetRoutees{}); err != nil || len(r.PIDs) != 2 {
			t.Errorf("routees = %v, %v", r, err)
		}
	})
}

func TestPools(t *testing.T) {
	rows := map[string]struct {
		props   func(size int, routee *actor.Props) *actor.Props
		copies  int
		message any
	}{
		"round robin":     {router.NewRoundRobinPool, 1, "x"},
		"random":          {router.NewRandomPool, 1, "x"},
		"broadcast":       {router.NewBroadcastPool, 4, "x"},
		"consistent hash": {router.NewConsistentHashPool, 1, key("x")},
	}
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, o *testSystem) {
				pid := o.Spawn(row.props(4, o.routee()))
				routees := o.routees(t, pid)
				if len(routees) != 4 {
					t.Fatalf("%d routees, want 4", len(routees))
				}
				o.Send(pid, row.message)
				synctest.Wait()
				if len(o.got) != row.copies {
					t.Errorf("%d routees got the message, want %d", len(o.got), row.copies)
				}
				o.Stop(routees[0])
				synctest.Wait()
				if n := len(o.routees(t, pid)); n != 3 {
					t.Errorf("%d routees after one stopped, want 3", n)
				}
				if err := o.StopAndWait(t.Context(), pid); err != nil {
					t.Error(err)
				}
				if err := o.TrySend(routees[1], "x"); !errors.Is(err, actor.ErrNoActor) {
					t.Errorf("TrySend to a routee of a stopped pool = %v, want %v", err, actor.ErrNoActor)
				}
			})
		})
	}
}

func TestRouter_SharesNoState(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		props := router.NewRoundRobinGroup(o.spawnRoutees(t, 2)...)
		o.Send(o.Spawn(props), 1)
		o.Send(o.Spawn(props), 2)
		synctest.Wait()
		if len(o.got["a"]) != 2 {
			t.Errorf("a got %v, want the first message of each router", o.got["a"])
		}
	})
}

// item is a sender's nth message. It is routed by sender.
type item struct{ from, n int }

func (m item) Hash() string { return fmt.Sprint(m.from) }

// A router preserves each sender's order and does not forward its own lifecycle messages.
func TestRouter_ForwardsInOrder(t *testing.T) {
	bubble(t, func(t *testing.T, o *testSystem) {
		const senders, each = 4, 300
		var next [senders]int // each element is used by only one routee
		routee := actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started, *actor.Stopping, *actor.Stopped:
			case item:
				if m.n != next[m.from] {
					t.Errorf("got message %d from sender %d, want %d", m.n, m.from, next[m.from])
				}
				next[m.from]++
			default:
				t.Errorf("a routee got %T", m)
			}
		})
		pid := o.Spawn(router.NewConsistentHashPool(3, routee).With(actor.WithReceiveTimeout(time.Second)))
		var wg sync.WaitGroup
		for from := range senders {
			wg.Go(func() {
				for n := range each {
					o.Send(pid, item{from, n})
				}
			})
		}
		wg.Wait()
		<-time.After(time.Minute) // the router is idle, too
		if want := [senders]int{each, each, each, each}; next != want {
			t.Errorf("handled %v, want %v", next, want)
		}
	})
}

func BenchmarkConsistentHash(b *testing.B) {
	var pids []*actor.PID
	for i := range 10 {
		pids = append(pids, actor.NewPID("10.0.0.1:8080", fmt.Sprint("routee", i)))
	}
	routing := router.ConsistentHash()
	b.ReportAllocs()
	for b.Loop() {
		routing(pids, key("user123"))
	}
}
