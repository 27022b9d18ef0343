// Package stage runs the learner's box office for the capstone's tests, which see it only
// through its API.
//
// When a test fails, the package first looks for a cause that the test can't see, such as a panic or a
// message that can't be posted. If it finds one, it reports that instead of the test's lesson.
package stage

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/boxoffice"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Recovery is how long the contract lets a purchase take after the last fault. The library's backoff doesn't
// count, so a test with a long outage skips it with [Office.RetryFailed].
const Recovery = 5 * time.Minute

// An Office is a box office that runs on two members, numbered 0 and 1. Its methods record each
// call in the story, and use the show "hamlet" unless the Office comes from [Office.At].
type Office struct {
	*site

	show string
}

// A site is what the Offices of all shows share.
type site struct {
	*story.Story

	Store    *Store
	Payments *Provider

	t       *testing.T
	ctx     context.Context //nolint:containedctx // ends the background calls of one test
	code    code
	holdFor time.Duration
	began   time.Time
	log     *recorder
	kinds   []cluster.Kind // never hosted; only inspected
	cluster *testkit.Cluster
	lines   [2]*line // each member's connection to the provider
	kills   int
	node    atomic.Pointer[cluster.Cluster]
	keys    atomic.Int64
	clicks  sync.WaitGroup
}

// code is a box office's implementation.
type code struct {
	kinds    func(theater.Env) []cluster.Kind
	messages func() []any
}

func learnersCode() code { return code{boxoffice.Kinds, boxoffice.Messages} }

// Run calls f in virtual time with a new box office, which holds seats for holdFor.
func Run(t *testing.T, holdFor time.Duration, claim string, f func(ctx context.Context, o *Office)) {
	t.Helper()
	story.Bubble(t, claim, func(t *testing.T, s *story.Story) { newOffice(t, s, learnersCode(), holdFor).run(f) })
}

func newOffice(t *testing.T, s *story.Story, c code, holdFor time.Duration) *Office {
	s.Untimed()
	o := &Office{&site{Story: s, Store: newStore(), t: t, code: c, holdFor: holdFor, began: time.Now(), log: new(recorder)}, "hamlet"}
	o.Payments = &Provider{note: func(text string) { s.NoteAs(trace.Event{Routine: true}, "", "%s", text) }} // see drawnCharge
	o.Store.saved = o.drawChange
	s.External(providerLane)
	o.Store.Slow(time.Millisecond) // otherwise successive steps would all read the same time
	return o
}

func (o *Office) run(f func(ctx context.Context, o *Office)) {
	var cancel context.CancelFunc
	o.ctx, cancel = context.WithCancel(o.t.Context())
	defer o.close()
	defer cancel()
	o.start()
	f(o.ctx, o)
}

// close stops the cluster, and gives goroutines that the box office has left sleeping time to end.
func (o *Office) close() {
	o.stop()
	o.clicks.Wait()
	testkit.Advance(time.Hour)
}

// At returns an Office for another show of the same box office.
func (o *Office) At(show string) *Office { return &Office{o.site, show} }

// Node returns a client of the cluster.
func (o *Office) Node() *cluster.Cluster { return o.node.Load() }

// Hosts reports whether the box office has the named kind.
func (o *Office) Hosts(kind string) bool { return hosts(o.kinds, kind) }

func hosts(kinds []cluster.Kind, name string) bool {
	return slices.ContainsFunc(kinds, func(k cluster.Kind) bool { return k.Name == name })
}

// NeedWallet ends the test if the box office has no wallets.
func (o *Office) NeedWallet() {
	if !o.Hosts(theater.WalletGrainKind) {
		o.Story.Fatal(missingKind(theater.WalletGrainKind, "theater.NewWalletStepsKind", o.kinds))
	}
}

// withMessages registers a box office's message types.
func (c code) withMessages() testkit.ClusterOption {
	return testkit.WithConfig(func(_ int, config *cluster.Config) *cluster.Config {
		config.Remote = config.Remote.With(remote.WithTypes(c.messages()...))
		return config
	})
}

func (o *Office) start() {
	if f := o.tryStart(); f != nil {
		o.Story.Fatal(*f)
	}
	if len(o.kinds) == 0 {
		o.Story.Need(o.Did("Kinds", todo.Error("6.1")), story.Failure{})
	}
}

// tryStart starts a cluster, or returns why the box office's kinds can't be hosted.
func (o *Office) tryStart() (failure *story.Failure) {
	defer recoverSetup(&failure)
	o.kinds = o.code.kinds(theater.Env{Store: memory.New(), Payments: new(Provider), HoldFor: o.holdFor})
	if len(o.kinds) == 0 {
		return nil
	}
	o.Store.learn(o.kinds)
	if !o.Hosts(theater.ShowGrainKind) {
		return new(missingKind(theater.ShowGrainKind, "theater.NewShowKind", o.kinds))
	}
	o.cluster = testkit.NewCluster(loggedTest{o.t, o.log}, 0,
		testkit.WithLookup(partition.New()), testkit.WithClusterLogger(slog.New(handler{log: o.log})), o.code.withMessages())
	ctx, cancel := context.WithTimeout(o.t.Context(), time.Minute)
	defer cancel()
	for i := range o.lines {
		member := o.cluster.New(o.ownKinds(i))
		member.System().Events().Subscribe(o.log.event)
		if err := member.Join(ctx); err != nil {
			return new(invalidSetup(err))
		}
	}
	o.cluster.AwaitMembers(len(o.lines))
	o.node.Store(o.cluster.AddClient().Cluster)
	return nil
}

// ownKinds calls Kinds for one member, so that members share no more memory than processes do.
func (o *Office) ownKinds(member int) cluster.Option {
	o.lines[member] = &line{charge: o.drawnCharge}
	kinds := o.code.kinds(theater.Env{Store: o.Store, Payments: o.lines[member], HoldFor: o.holdFor})
	return cluster.WithKinds(kinds...)
}

// stop kills the members that are still running.
func (o *Office) stop() {
	if o.cluster == nil {
		return
	}
	for i, l := range o.lines {
		if l != nil && !l.dead.Load() {
			o.kill(i)
		}
	}
	o.cluster.Close()
}

func (o *Office) kill(member int) {
	if slices.Contains(o.cluster.Nodes(), o.cluster.Node(member)) {
		o.cluster.Kill(member)
		o.kills++
	}
	o.lines[member].dead.Store(true)
}

// Kill kills a member.
func (o *Office) Kill(member int) {
	o.kill(member)
	o.Note("", "member %d is killed", member)
}

// Revive restarts a member that was killed.
func (o *Office) Revive(member int) {
	o.cluster.Restart(member, o.ownKinds(member)).System().Events().Subscribe(o.log.event)
	o.Note("", "member %d is restarted", member)
}

// Restart shuts the cluster down gracefully, and starts a new one on the same store.
func (o *Office) Restart(downtime time.Duration) {
	o.cluster.Leave(0)
	o.cluster.Leave(1)
	o.replace(downtime, "shut down")
}

// Crash kills every member, and starts a new cluster on the same store.
func (o *Office) Crash(downtime time.Duration) { o.replace(downtime, "killed") }

func (o *Office) replace(downtime time.Duration, how string) {
	o.stop()
	o.Note("", "every member is %s, and restarted after %v", how, downtime)
	testkit.Advance(downtime)
	o.start()
}

// Wait advances the clock.
func (o *Office) Wait(d time.Duration) {
	testkit.Advance(d)
	o.Note("", "%v later", d)
}

// Await advances the clock until done returns true, and reports whether it did within [Recovery].
func Await(done func() bool) bool {
	deadline := time.Now().Add(Recovery)
	for pause := 100 * time.Millisecond; !done(); pause = min(2*pause, 15*time.Second) {
		if time.Now().After(deadline) {
			return false
		}
		testkit.Advance(pause)
	}
	return true
}
