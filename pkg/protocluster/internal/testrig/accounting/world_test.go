package accounting_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// span is the time within which all jobs are sent. The event happens halfway through it.
const span = 1200 * time.Millisecond

// storeTrouble is how long an outage or a lock lasts. It is longer than any call's deadline.
const storeTrouble = 15 * time.Second

// A world is one run: three members, a client, and the jobs that they send during one event.
type world struct {
	event   string
	work    time.Duration // how long a job takes
	atViews bool          // the jobs that are due before the event wait for the instant at which their callers see a new view
	random  *rand.Rand    // only the test's own goroutine uses it
	left    time.Time     // when the victim's Leave returned
	targets []*target
	jobs    []*job
	running sync.WaitGroup
}

func newWorld(event string, work time.Duration, random *rand.Rand) *world {
	w := &world{event: event, work: work, random: random, targets: targetsFor(random)}
	for _, g := range w.targets {
		for range jobsEach {
			w.jobs = append(w.jobs, &job{target: g})
		}
	}
	return w
}

// run sends the jobs and records what became of them. If filtered is true, the members have an incoming filter.
func (w *world) run(t *testing.T, filtered bool) {
	store := &lockable{Store: memory.New()}
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		c.AddClient()
		nodes := c.Nodes()
		for _, n := range nodes {
			n.System().Events().Subscribe(w.countDeadLetter)
		}
		w.activate(t, c)
		c.Network.Shape(testkit.Link{Latency: time.Duration(1+w.random.IntN(3)) * time.Millisecond})
		store.Slow(time.Duration(1+w.random.IntN(4)) * time.Millisecond)
		testkit.Advance(6 * time.Second)
		w.sendJobs(nodes)
		w.sendCommands(t.Context(), nodes[1].Cluster)
		testkit.Advance(span / 2)
		w.changeMembers(t, c)
		w.disturb(store)
		w.running.Wait()
		testkit.Advance(40 * time.Second)
		w.countSaved(t, nodes[0].Cluster)
	}, testkit.WithSharedMessages(), testkit.WithLookup(partition.New()), testkit.WithKinds(w.kinds(store)...),
		testkit.WithClusterLogger(slog.New(slog.DiscardHandler)),
		testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
			if filtered {
				return c.With(cluster.WithIncomingFilters(func(next cluster.CallFunc) cluster.CallFunc { return next }))
			}
			return c
		}))
}

var targetName = regexp.MustCompile(`n(\d+)-`)

func (w *world) countDeadLetter(event any) {
	letter, ok := event.(*actor.DeadLetter)
	if !ok {
		return
	}
	switch m := letter.Message.(type) {
	case *number:
		if m.GetValue() >= 0 {
			w.jobs[m.GetValue()].dead.Add(1)
		}
	case remote.Bounced:
		if found := targetName.FindStringSubmatch(letter.To.ID); found != nil && strings.HasSuffix(m.Type, "Int64Value") {
			i, _ := strconv.Atoi(found[1])
			w.targets[i].bounced.Add(1)
		}
	}
}

// activate starts the targets, their fronts and their topics.
func (w *world) activate(t *testing.T, c *testkit.Cluster) {
	node := c.Node(0)
	onVictim := func(kind, name string) bool {
		return c.NodeOf(node, cluster.Identity{Kind: kind, Identity: name}) == victim
	}
	for _, g := range w.targets {
		pid, err := node.Locate(t.Context(), g.id())
		require.NoError(t, err)
		g.pid, g.exposed = actor.NewPID(pid.Address, pid.ID), pid.Address == testkit.NodeAddress(victim)
		if by := g.front(); by != "" && by != "actor" {
			g.exposed = onVictim("front-"+by, g.name) || g.exposed
		}
		if g.way == "publish" {
			g.exposed = onVictim(pubsub.Kind().Name, g.name) || g.exposed
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, g.name, g.id()))
		}
	}
}

func (w *world) after(d time.Duration, f func()) {
	w.running.Go(func() {
		<-time.After(d)
		f()
	})
}

// soon returns a random time within the span.
func (w *world) soon() time.Duration {
	return time.Duration(w.random.IntN(int(span/time.Millisecond))) * time.Millisecond
}

// sendJobs sends each job from a random node that will live to see its outcome.
func (w *world) sendJobs(nodes []*testkit.Node) {
	front := nodes[0].System().Spawn(onNumber(w.front))
	for n, j := range w.jobs {
		caller := w.random.IntN(len(nodes))
		if caller == victim && (isFatal(w.event) || j.front() == "actor") {
			caller = 0
		}
		node, due := nodes[caller].Cluster, w.soon()
		w.after(due, func() {
			if w.atViews && due < span/2 {
				awaitView(node)
			}
			j.err = w.send(node, actor.NewPID(front.Address, front.ID), n)
		})
	}
}

// awaitView returns when node installs its next view, or has left.
func awaitView(node *cluster.Cluster) {
	epoch := node.View().Epoch
	for view := range node.Views(context.Background()) {
		if view.Epoch > epoch {
			return
		}
	}
}

func (w *world) send(node *cluster.Cluster, front *actor.PID, n int) (err error) {
	j := w.jobs[n]
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	m, to := wrapperspb.Int64(int64(n)), j.id()
	var opts []cluster.CallOption
	if strings.HasPrefix(j.way, "keyed") {
		opts = append(opts, cluster.WithIdempotencyKey(fmt.Sprint("key", n)))
		wouldRefuseKey := !j.deduplicates() && j.front() == ""
		mayLoseReply := isFatal(w.event) || w.event == "reset" // an idempotent call would then run again, as it is allowed to
		if wouldRefuseKey && !mayLoseReply {
			opts = append(opts, cluster.Idempotent())
		}
	}
	if strings.HasPrefix(j.way, "post") {
		to.Kind = "poster"
	} else if j.front() != "" {
		to.Kind = "front-" + j.front()
	}
	switch oneWay := strings.HasPrefix(j.way, "send"); {
	case j.way == "publish":
		err = pubsub.Publish(ctx, node, j.name, m)
	case j.front() == "actor" && oneWay:
		node.System().Send(front, m)
	case j.front() == "actor":
		_, err = node.System().Ask(ctx, front, m)
	case oneWay:
		err = cluster.Send(ctx, node, to, m)
	default:
		_, err = cluster.Request[any](ctx, node, to, m, opts...)
	}
	return err
}

// sendCommands makes the targets panic or stop if that is the event, and empties their stashes.
func (w *world) sendCommands(ctx context.Context, node *cluster.Cluster) {
	for _, g := range w.targets {
		tell := func(d time.Duration, command int64) {
			w.after(d, func() { _ = cluster.Send(ctx, node, g.id(), wrapperspb.Int64(command)) })
		}
		if command, ok := map[string]int64{"panic": crash, "stop": quit}[w.event]; ok {
			tell(w.soon(), command)
			tell(w.soon(), command)
		}
		if strings.HasSuffix(g.way, "stash") {
			for _, seconds := range []int{2, 8, 20, 30} {
				tell(time.Duration(seconds)*time.Second, unstash)
			}
		}
	}
}

func (w *world) changeMembers(t *testing.T, c *testkit.Cluster) {
	if w.event == "join" || w.event == "replace" {
		n := c.New()
		n.System().Events().Subscribe(w.countDeadLetter)
		w.running.Go(func() { assert.NoError(t, n.Join(t.Context())) })
	}
	switch w.event {
	case "leave", "replace":
		c.Leave(victim)
		w.left = time.Now()
	case "reset":
		for range 5 {
			for i := range c.Nodes() {
				for j := range i {
					c.Network.Reset(hostOf(i), hostOf(j))
				}
			}
			testkit.Advance(span / 10)
		}
	case "kill":
		c.Kill(victim)
	case "crash":
		c.Crash(victim)
	case "pause":
		c.Pause(victim)
		testkit.Advance(15 * time.Second)
		c.Resume(victim)
	}
}

// disturb takes the store down or locks its rows for a while, if that is the event.
func (w *world) disturb(store *lockable) {
	switch w.event {
	case "outage":
		store.Down(nil)
		defer store.Up()
	case "lock":
		store.locked.Store(true)
		defer store.locked.Store(false)
	default:
		return
	}
	testkit.Advance(storeTrouble)
}

// A lockable is a store in which another transaction can lock the rows of all identities.
type lockable struct {
	*memory.Store

	locked atomic.Bool
}

var errLocked = wire.StoreError(fmt.Errorf("%w: %w", wire.ErrRowLocked, actor.ErrNotDelivered))

func (s *lockable) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	if claims := token != (actor.Token{}); claims && s.locked.Load() {
		return driver.Record{}, errLocked
	}
	return s.Store.Load(ctx, id, token)
}

func (s *lockable) Save(ctx context.Context, c *driver.Change) error {
	if s.locked.Load() {
		return errLocked
	}
	return s.Store.Save(ctx, c)
}

func (w *world) countSaved(t *testing.T, node *cluster.Cluster) {
	for _, g := range w.targets {
		if !g.stateful() {
			continue
		}
		saved, err := cluster.Request[*text](t.Context(), node, g.id(), wrapperspb.Int64(read))
		require.NoError(t, err, g.id())
		for field := range strings.FieldsSeq(saved.GetValue()) {
			n, err := strconv.Atoi(field)
			require.NoError(t, err)
			w.jobs[n].saved.Add(1)
		}
	}
}

func hostOf(node int) string {
	host, _, _ := strings.Cut(testkit.NodeAddress(node), ":")
	return host
}
