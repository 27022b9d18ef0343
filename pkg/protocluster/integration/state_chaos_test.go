//go:build integration

package integration_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/faultnet"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// TestStateChaos kills and pauses members and makes their database unavailable while
// virtual actors append numbers to their state. At the end, every acknowledged number
// must be in the database exactly once, at the reported position, and every number
// reported as not executed must be absent.
//
// Meanwhile, wallets transfer money to each other through the outbox. Their callers use
// idempotency keys and deadlines that outlast each fault, so every transfer must get a
// reply. Each accepted transfer must be debited once and credited once, in order. The
// total balance must not change, and the outbox must end up empty.
//
// The STATE_CHAOS environment variable sets the duration for each database. By default,
// each nemesis runs once.
func TestStateChaos(t *testing.T) {
	duration, err := time.ParseDuration(cmp.Or(os.Getenv("STATE_CHAOS"), "0"))
	require.NoError(t, err, "STATE_CHAOS")
	rows := []struct {
		database string
		servers  int // number of Consul servers; 0 means eventual kinds
	}{{"sqlite", 0}, {"postgres", 1}, {"sqlite", 1}, {"postgres", 0}}
	if duration == 0 {
		rows = rows[:2]
	}
	seed := chaosSeed(t)
	for i, row := range rows {
		consistency := map[int]string{0: "eventual", 1: "strict"}[row.servers]
		t.Run(row.database+" "+consistency, func(t *testing.T) {
			defer endWithin(duration+roundTimeout, t.Name())()
			d := startDatabase(t, row.database)
			f := startCluster(t, size{servers: row.servers, members: 3, stateDB: d.where()})
			f.expectedError = removedRepeatedly
			r := &stateRun{testCluster: f, database: d, rng: rand.New(rand.NewPCG(seed, uint64(i))), node: f.connect()}
			r.run(duration)
			r.verify()
		})
	}
}

// A stateRun injects faults into a cluster and its database.
type stateRun struct {
	*testCluster

	database database
	rng      *rand.Rand       // chooses the faults
	node     *cluster.Cluster // a client node

	mu        sync.Mutex
	writes    []writeResult
	transfers []transferResult
}

// A writeResult records a request to append a number, and its outcome.
type writeResult struct {
	enter

	id    cluster.Identity
	place int
	err   error
}

// connect connects the test process to the cluster as a client.
func (f *testCluster) connect() *cluster.Cluster {
	f.Helper()
	c := nodeConfig{Place: f.place(0), Bind: f.host(110) + fmt.Sprint(":", providerPort), Seed: f.host(11) + fmt.Sprint(":", providerPort)}
	provider, lookup := c.system()
	if c.Place.Database != "" {
		opened, closeDatabase, err := c.Place.openProvider(f.Context(), sockets{})
		f.Cleanup(closeDatabase)
		require.NoError(f, err)
		provider = opened
	}
	network := remote.WithNetwork(faultnet.New(remote.TCP{})) // like the members, which would not receive UDP gossip
	node := cluster.New(actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler))),
		cluster.Configure(f.name, provider, lookup, remote.Configure("", 0, asClient, network, messages())))
	require.NoError(f, node.Connect(f.Context()))
	f.Cleanup(func() { _ = node.Close() })
	return node
}

// run cycles through the nemeses until each has run once and duration has elapsed.
func (o *stateRun) run(duration time.Duration) {
	nemeses := []struct {
		name   string
		inject func()
	}{
		{"kill a member", func() {
			slot := o.rng.IntN(len(o.members))
			o.kill(slot)
			o.hold(3 * time.Second)
			o.start(slot)
		}},
		{"pause a member", func() { o.whilePaused(func() { o.hold(6 * time.Second) }) }},
		{"make the database unavailable", func() { o.without(func() { o.hold(6 * time.Second) }) }},
		{"kill a member while there is no database", func() {
			slot := o.rng.IntN(len(o.members))
			o.without(func() {
				o.hold(2 * time.Second)
				o.kill(slot)
				o.hold(3 * time.Second)
			})
			o.start(slot)
		}},
		{"pause a member whose writes are waiting for the database", func() { // other members then make those writes stale
			slot := o.rng.IntN(len(o.members))
			o.without(func() {
				background.Sleep(o.Context(), time.Second/2)
				o.stop(slot)
			})
			background.Sleep(o.Context(), 2*time.Second+time.Duration(o.rng.Int64N(int64(time.Second))))
			o.resume(slot)
		}},
	}
	begin := time.Now()
	for i := 0; i < len(nemeses) || time.Since(begin) < duration; i++ {
		n := nemeses[i%len(nemeses)]
		o.Logf("%v: %s", time.Since(begin).Round(time.Second), n.name)
		halt := o.writeAll(i)
		o.hold(time.Second)
		n.inject()
		o.recovers(i)
		halt()
	}
}

// hold sleeps for a random duration between 0.1 and 1.1 times d.
func (o *stateRun) hold(d time.Duration) {
	background.Sleep(o.Context(), d/10+time.Duration(o.rng.Int64N(int64(d))))
}

func (o *stateRun) whilePaused(meanwhile func()) {
	slot := o.rng.IntN(len(o.members))
	o.stop(slot)
	meanwhile()
	o.resume(slot)
}

func (o *stateRun) without(meanwhile func()) {
	back := o.database.takeAway(o.rng)
	meanwhile()
	back()
}

const (
	writers = 16
	books   = 24 // per round; half are journals
)

func bookOf(round, i int) cluster.Identity {
	kind := [...]string{bookKind, journalKind}[i%2]
	return cluster.Identity{Kind: kind, Identity: fmt.Sprintf("%d-%d", round, i)}
}

// writeAll sends numbers and transfers to the round's identities until the returned
// function is called.
func (o *stateRun) writeAll(round int) (halt func()) {
	ctx, cancel := context.WithCancel(o.Context())
	var all sync.WaitGroup
	repeat := func(callers int, call func()) {
		for range callers {
			all.Go(func() {
				for background.Sleep(ctx, time.Duration(o.traffic.ExpFloat64()*float64(30*time.Millisecond))) {
					call()
				}
			})
		}
	}
	repeat(writers, func() { _ = o.write(bookOf(round, o.traffic.IntN(books))) }) // verify checks the outcome
	repeat(payers, func() { o.transfer(round) })
	return func() {
		cancel()
		all.Wait()
	}
}

// write asks id to append a unique number.
func (o *stateRun) write(id cluster.Identity) error {
	d := writeResult{id: id, Number: o.traffic.Int64(), Remind: id.Kind == bookKind && o.traffic.IntN(4) == 0}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(o.Context()), 8*time.Second)
	defer cancel()
	answer, err := cluster.Request[*entered](ctx, o.node, id, &enter{d.Number, d.Remind})
	if d.err = err; err == nil {
		d.place = answer.Place
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.writes = append(o.writes, d)
	return err
}

// recovers waits until all of the round's identities respond again.
func (o *stateRun) recovers(round int) {
	o.Helper()
	ctx, cancel := context.WithTimeout(o.Context(), waitTimeout)
	defer cancel()
	var all sync.WaitGroup
	for i := range books {
		all.Go(func() {
			for err := o.write(bookOf(round, i)); err != nil; err = o.write(bookOf(round, i)) {
				if !background.Sleep(ctx, 100*time.Millisecond) {
					o.Errorf("%v did not recover: %v", bookOf(round, i), err)
					return
				}
			}
		})
	}
	all.Wait()
}

// verify waits for all reminders and posted messages, stops the members, and compares the
// outcomes reported to callers with the contents of the database.
func (o *stateRun) verify() {
	o.Helper()
	store, err := openStateStore(o.Context(), o.database.where())
	require.NoError(o, err)
	defer store.Close()
	awaitReminders(o, store, time.Now().Add(2*time.Minute))
	undelivered := o.awaitOutbox()
	for slot := range o.members {
		o.terminate(slot)
	}
	for _, p := range o.gone {
		for _, line := range p.logErrors(o.expectedError) {
			o.Error(line)
		}
	}
	o.verifyBooks(store)
	o.verifyTransfers(store, undelivered)
}

// verifyBooks compares the outcomes of the writes with the stored books.
func (o *stateRun) verifyBooks(store state.Store) {
	o.Helper()
	found := make(map[cluster.Identity]book)
	acknowledged, undone, unknown := 0, 0, 0
	for _, d := range o.writes {
		b, ok := found[d.id]
		if !ok {
			b = readBook(o, store, d.id)
			found[d.id] = b
		}
		times := count(b.Numbers, d.Number)
		switch {
		case d.err == nil:
			acknowledged++
			if times != 1 || b.Numbers[d.place] != d.Number {
				o.Errorf("%v: %d was acknowledged at index %d but is missing, misplaced or duplicated (stored %d times)",
					d.id, d.Number, d.place, times)
			}
			if d.Remind && count(b.Reminded, d.Number) != 1 {
				o.Errorf("%v: reminder %d was not delivered", d.id, d.Number)
			}
		case errors.Is(d.err, actor.ErrNotDelivered):
			undone++
			if times > 0 {
				o.Errorf("%v: %d is stored but was reported as not executed: %v", d.id, d.Number, d.err)
			}
		default:
			unknown++
			if times > 1 {
				o.Errorf("%v: %d is stored %d times: %v", d.id, d.Number, times, d.err)
			}
		}
	}
	o.Logf("%d changes to %d identities acknowledged, %d not executed, %d with unknown outcome", acknowledged, len(found), undone, unknown)
	require.Greater(o, acknowledged, len(o.writes)/4)
}

func count(all []int64, one int64) (n int) {
	for _, number := range all {
		if number == one {
			n++
		}
	}
	return n
}
