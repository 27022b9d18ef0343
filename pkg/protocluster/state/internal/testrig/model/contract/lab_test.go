package contract_test

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A lab runs histories with the same setup and fault side by side on one member, each on its own identity.
// The callers are on a client.
type lab struct {
	*testkit.Cluster
	t      *testing.T
	store  store
	bug    bug
	setup  setup
	fault  fault
	config []cluster.Option
	trials map[string]*trial // by identity; not modified once the cluster runs

	faultAt           time.Time
	member, client    *testkit.Node
	callers, watchers sync.WaitGroup
	stragglers        chan func()   // the saves that are still on their way
	kills             chan struct{} // the requests of handlers to kill the member
	claims            sync.Map      // keys are the claims of the loads so far
}

// The numbers of the members, and the hosts of the first member and the client.
const (
	firstMember, secondMember, thirdMember = 0, 2, 3
	memberHost, clientHost                 = "10.0.0.1", "10.0.0.2"
)

const (
	retention = 24 * time.Hour             // of a caller's own key
	interval  = retention - 10*time.Minute // of a recurring call
	never     = 1000 * time.Hour           // a delay that outlasts the history
	drainTime = 10 * time.Second
)

// runHistories runs histories that have the same setup and fault, and returns their traces.
func runHistories(t *testing.T, histories []history, b bug) (traces []*trace) {
	t.Helper()
	l := &lab{t: t, bug: b, setup: histories[0].setup, fault: histories[0].fault, trials: make(map[string]*trial)}
	l.store = store{memory.New(), l}
	for i, h := range histories {
		tr := newTrial(l, strconv.Itoa(i), h)
		l.trials[tr.id.Identity], traces = tr, append(traces, &tr.trace)
	}
	l.config = l.options(slices.ContainsFunc(histories, history.hasFilter))
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		l.Cluster, l.t, l.faultAt = c, t, setClock(histories)
		l.member, l.client = c.Add(l.config...), c.AddClient(l.config...)
		if slices.Contains([]fault{crash, lostLease, prunedLease, lapse, straggler, poisoned, stayCrash, stayLapse}, l.fault) { // two members without kinds keep the majority
			c.Add()
			c.Add()
		}
		l.stragglers, l.kills = make(chan func(), len(histories)), make(chan struct{}, maxKills)
		l.play()
		l.repeatKeys("ada")
		if l.fault == straggler {
			l.deliverStragglers()
			l.collect()
			return
		}
		l.skipTo(interval)
		l.repeatKeys("ada", "bob", "bob")
		l.skipTo(retention + time.Hour)
		l.repeatKeys("ada", "ada")
		l.collect()
	}, testkit.WithLookup(partition.New()))
	return traces
}

// setClock returns the time of the fault. If the clocks change during the histories, it first skips to that night.
func setClock(histories []history) (faultAt time.Time) {
	latest := slices.MaxFunc(histories, func(a, b history) int { return a.lead - b.lead })
	wait := 8*time.Second + (time.Duration(latest.lead) * time.Millisecond).Truncate(time.Second)
	if times := nights(latest.setup); times != nil { // the first time is 20 seconds into the first history
		testkit.Advance(time.Until(times[0].Add(time.Duration(histories[0].lead-20_000)*time.Millisecond - wait)))
	}
	return time.Now().Add(wait)
}

func (l *lab) options(filtered bool) []cluster.Option {
	opts := []cluster.Option{cluster.WithKinds(l.newKind(peerKind, state.Durable(l.store, state.Type[Ledger]{})))}
	for _, k := range kinds {
		settings := []cluster.KindOption{k.durable(l.store)}
		if l.bug.durable != nil && !k.isJournal() {
			settings = l.bug.durable(l.store)
		}
		if l.setup == impatient {
			settings = append(settings, state.WithRetries(state.RetryPolicy{For: patience}))
		}
		if l.setup == limited {
			settings = append(settings, state.WithLimit(cmp.Or(l.bug.limit, limit), cluster.Method(do.Name)))
		}
		if l.fault == cutOff {
			settings = append(settings, state.Deduplicate(time.Minute)) // a running cluster is too slow to simulate a day
		}
		opts = append(opts, cluster.WithKinds(l.newKind(k.name(), append(settings, state.WithIndex(k.index()))...)))
	}
	opts = append(opts, cluster.WithDrainTime(cmp.Or(l.bug.drainTime, drainTime)))
	if filtered {
		opts = append(opts, cluster.WithIncomingFilters(l.applyFilters))
	}
	if l.bug.send != nil {
		opts = append(opts, cluster.WithOutgoingFilters(func(next cluster.CallFunc) cluster.CallFunc {
			return func(ctx context.Context, c *cluster.Call) (any, error) { return l.bug.send(ctx, c, next) }
		}))
	}
	return opts
}

// call makes a call that is not part of a history. Its outcome may be unknown only because of an Erase.
func (l *lab) call(from *testkit.Node, to cluster.Identity, m grain.Method, value string) {
	ctx, cancel := context.WithTimeout(l.t.Context(), l.timeout())
	defer cancel()
	_, err := grain.Call[*text](ctx, clientOf(from.Cluster, to), m, wrapperspb.String(value))
	if err != nil && m != restart && !errors.Is(err, actor.ErrUnknownOutcome) {
		l.t.Errorf("%s on %v: %v", m.Name, to, err)
	}
}

// play makes the calls, injects the fault, and waits until all is quiet.
func (l *lab) play() {
	ctx, cancel := context.WithCancel(l.t.Context())
	defer l.watchers.Wait()
	defer cancel()
	testkit.Advance(time.Second) // the indexes become ready
	for _, k := range kinds {
		l.call(l.client, cluster.Identity{Kind: k.name(), Identity: "rival"}, occupy, string(k))
	}
	for _, t := range l.trials {
		t.prepare(ctx)
		for i := range t.calls {
			l.callers.Go(func() { t.play(i) })
		}
	}
	if time.Until(l.faultAt) < 2*time.Second {
		l.t.Error("the preparation ended too close to the fault; make faultAt later")
	}
	if l.setup == paused {
		l.callers.Go(l.pause)
	}
	if l.fault.prunes() {
		l.callers.Go(l.prune)
	}
	testkit.Advance(time.Until(l.faultAt))
	l.inject()
	l.callers.Wait()
	l.settle()
}

func (l *lab) inject() {
	switch l.fault {
	case crash, straggler:
		l.Kill(firstMember)
		l.member = l.Add(l.config...)
	case move:
		l.Leave(firstMember)
		l.member = l.Add(l.config...)
	case lostLease, prunedLease:
		l.Pause(firstMember)
		testkit.Advance(2500 * time.Millisecond)
		l.Resume(firstMember)
	case lapse:
		l.lapse()
	case handOver, handBack, stayCrash, stayLapse:
		l.disturbStays()
	case lostReply:
		l.Network.Cut(testkit.Route{From: memberHost, To: clientHost})
		testkit.Advance(500 * time.Millisecond)
		l.Network.Reset(memberHost, clientHost)
		l.Network.HealAll()
	case cutOff:
		l.Network.Partition(memberHost, clientHost)
		l.Network.Reset(memberHost, clientHost)
		for _, t := range l.trials {
			l.callers.Go(func() { l.crowd(t.id) })
		}
		testkit.Advance(l.outage())
		l.Network.HealAll()
	case down, unconfirmed, unready:
		testkit.Advance(l.outage())
	case poisoned:
		l.serveKills()
	case healthy, pruned:
	}
}

func (l *lab) lapse() {
	l.Partition(firstMember, secondMember)
	l.Partition(firstMember, thirdMember)
	l.Partition(secondMember, thirdMember) // so that they can't evict it
	testkit.Advance(1100 * time.Millisecond)
	l.Network.HealAll()
}

// disturbStays adds a host, and injects the fault while grains are staying.
func (l *lab) disturbStays() {
	first, other := l.member, l.Add(l.config...)
	testkit.Advance(300 * time.Millisecond)
	switch l.fault {
	case handOver:
		l.member = other
		l.Leave(firstMember)
	case handBack:
		l.Leave(len(l.Nodes()) - 1)
	case stayCrash:
		l.member = other
		l.callers.Go(func() { _ = first.Leave(l.t.Context()) }) // the kill interrupts it
		testkit.Advance(400 * time.Millisecond)
		l.Kill(firstMember)
	default:
		l.lapse()
	}
}

// serveKills kills and restarts the member for each handler that asks, until their calls are parked or have given up.
func (l *lab) serveKills() {
	for time.Since(l.faultAt) < 15*time.Minute && slices.ContainsFunc(slices.Collect(maps.Values(l.trials)), (*trial).mayKill) {
		select {
		case <-l.kills:
			l.Kill(firstMember)
			l.member = l.Restart(firstMember, l.config...)
		case <-time.After(time.Second):
		}
	}
}

// pause pauses the method of the journals and the whole of the other kinds, and later resumes them.
func (l *lab) pause() {
	for _, step := range []struct{ at, since time.Time }{{l.faultAt.Add(-pausedBefore), l.faultAt}, {at: l.faultAt.Add(pausedAfter)}} {
		<-time.After(time.Until(step.at))
		for _, k := range kinds {
			p := driver.Pause{Kind: k.name(), Since: step.since}
			if k.isJournal() {
				p.Method = do.Name
			}
			if err := l.store.SetPause(l.t.Context(), p); err != nil {
				l.t.Error(err)
			}
		}
	}
}

// prune deletes the empty records that have been idle for half a second, until the calls have had their time.
func (l *lab) prune() {
	for time.Since(l.faultAt) < recovery {
		for _, k := range kinds {
			must(l.store.Prune(l.t.Context(), k.name(), "", 500*time.Millisecond, noLimit))
		}
		<-time.After(100 * time.Millisecond)
	}
}

// crowd restarts id with more stored keys than an activation loads at once.
func (l *lab) crowd(id cluster.Identity) {
	for range prefetch.Limit {
		l.call(l.member, id, ping, "")
	}
	l.call(l.member, id, restart, "")
	l.call(l.member, id, ping, "")
}

// outage returns the longest time that the fault lasts.
func (l *lab) outage() time.Duration {
	switch l.fault {
	case cutOff:
		return 80 * time.Second // outlasts the retention
	case unready:
		return 15 * time.Second // outlasts the patience for a posted call
	default:
		return 5 * time.Second // outlasts the retries of a save
	}
}

// timeout outlasts the fault, and the slow handlers of a history.
func (l *lab) timeout() time.Duration { return l.outage() + 20*time.Second }

// suffers reports whether f is in effect. An index is not ready from before the first call.
func (l *lab) suffers(f fault) bool {
	begins := l.faultAt
	if f == unready {
		begins = begins.Add(-time.Second)
	}
	return l.fault == f && time.Now().After(begins) && time.Since(l.faultAt) < l.outage()
}

// settle waits until no posted or scheduled call is due or queued, but at most for five minutes.
func (l *lab) settle() {
	for range 60 {
		testkit.Advance(5 * time.Second)
		soon := time.Now().Add(time.Hour)
		busy := len(must(l.store.Backlog(l.t.Context(), soon, cluster.Identity{}, 1))) > 0
		for _, t := range l.trials {
			busy = busy || len(must(l.store.QueuedMethods(l.t.Context(), t.id.Kind))) > 0
			t.record(func(moment) {
				for name := range t.reminders {
					if r := must(l.store.FindReminder(l.t.Context(), t.id, name)); r.Name != "" && r.At.Before(soon) {
						busy = true
					}
				}
			})
		}
		if !busy {
			return
		}
	}
}

// repeatKeys repeats every call that has its own key, for each of the principals in turn.
func (l *lab) repeatKeys(principals ...string) {
	for _, t := range l.trials {
		l.callers.Go(func() {
			for _, principal := range principals {
				for i, c := range t.calls {
					if c.arrival.hasOwnKey() {
						t.request(i, principal, 5*time.Second)
					}
				}
			}
		})
	}
	l.callers.Wait()
}

// skipTo stops the cluster, and starts it again when d has passed since the fault.
func (l *lab) skipTo(d time.Duration) {
	for _, node := range l.Nodes() {
		if err := node.Leave(l.t.Context()); err != nil {
			l.t.Error(err)
		}
	}
	testkit.Advance(time.Until(l.faultAt.Add(d)))
	l.member, l.client = l.Add(l.config...), l.AddClient(l.config...)
	l.settle()
}

// deliverStragglers waits until the keys have expired and the empty records are deleted, and then lets the delayed saves arrive.
func (l *lab) deliverStragglers() {
	for days := range 2 { // one member deletes the keys, and the next one the records
		l.skipTo(time.Duration(2+days) * retention)
		testkit.Advance(time.Minute)
	}
	for len(l.stragglers) > 0 {
		(<-l.stragglers)()
	}
}

// collect completes the traces with what is left in the store.
func (l *lab) collect() {
	var attempts []*attempt
	for _, t := range l.trials {
		t.record(func(moment) { attempts = append(attempts, t.attempts...) })
	}
	slices.SortStableFunc(attempts, func(a, b *attempt) int { return a.at.Compare(b.at) })
	for _, t := range l.trials {
		t.visits, _ = l.store.readState(l.t.Context(), t.peer())
		t.start, t.faultAt, t.end = t.due(0), l.faultAt, time.Now()
		t.labAttempts = slices.DeleteFunc(slices.Clone(attempts), func(a *attempt) bool { return a.kind != t.kind })
	}
}
