package explore

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/servicedb"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// stepTimeout limits Scenario.Run and Scenario.Check, in virtual time.
const stepTimeout = time.Hour

// leaseInterval is how often the members' leases are recorded.
const leaseInterval = 250 * time.Millisecond

// A trial is one run of a scenario under a schedule.
type trial struct {
	scenario Scenario
	t        *testing.T // of the bubble
	cluster  rig.Cluster
	store    *memory.Store
	repairs  sync.WaitGroup // goroutines that end faults

	mu sync.Mutex // also guards cluster while the trial is armed
	outcome
	began     time.Time // zero unless events are being recorded
	armed     bool      // points are counted and faults are injected
	counts    map[point]int
	disrupted map[string]bool         // lanes with a fault in progress
	paused    map[*rig.Node]time.Time // when each paused member resumes
	transits  []*inFlightCall         // oldest first
	workers   map[string]*nodeHooks   // by the number of each goroutine that has run a handler
	calls     int                     // number of the latest call
	durable   map[string]int          // the call of each posted message and reminder, by ID
	senders   map[*actor.PID]int      // the call that each sender waits for
	journals  []*journal              // newest first
	calmSince time.Time               // when the workload or the latest fault ended
}

// An outcome is the result of a trial.
type outcome struct {
	claim     string
	plan      schedule
	err       error       // nil if the trial passed
	points    []point     // in the order in which they were reached
	injected  []injection // likewise
	lastFault int         // length of points when the last fault was injected
	timers    timers
	race      bool     // the order of calls alone is known to cause the failure
	missing   []string // steps that happen only without the faults
	caveat    string   // says that the failure doesn't always recur
	trace     trace
}

// timers holds the longest delays of reminders and posted messages: one of up to longestAdvised, and one beyond.
type timers struct{ short, long time.Duration }

func (t *timers) add(due time.Time) {
	if d := time.Until(due).Round(time.Second); d <= longestAdvised {
		t.short = max(t.short, d)
	} else {
		t.long = max(t.long, d)
	}
}

// String describes a failed trial.
func (o outcome) String() string {
	cause := "under schedule " + o.plan.String()
	if len(o.plan.faults) == 0 {
		cause = "without any fault, " + cause
	}
	text := fmt.Sprintf("testkit: the scenario failed %s\n%v", cause, o.err)
	if o.race {
		text += "\n" + orderAlone
	}
	if o.claim != "" {
		text = o.claim + "\n" + text
	}
	if problems := o.trace.problems(); len(problems) > 0 {
		text += "\n\nDuring the run:\n\n\t" + strings.Join(problems, "\n\t")
	}
	return fmt.Sprintf("%s\n\n%v", text, o.trace)
}

// runTrial runs s under plan in a new bubble.
func runTrial(t *testing.T, s Scenario, plan schedule, log func(text string)) outcome {
	t.Helper()
	r := &trial{scenario: s, claim: s.Claim, plan: plan,
		workers: map[string]*nodeHooks{}, durable: map[string]int{}, senders: map[*actor.PID]int{},
		counts: map[point]int{}, disrupted: map[string]bool{}, paused: map[*rig.Node]time.Time{}}
	leak := inBubble(t, func(t *testing.T, bubble string) {
		trials.Store(bubble, r)
		defer trials.Delete(bubble)
		r.t, r.store = t, memory.New()
		defer servicedb.Close(r.store)
		kinds := s.Kinds(&trialStore{r.store, r})
		r.cluster = s.Start(t, rig.Setup{Members: s.Members, Lookup: partition.New(), Kinds: kinds, Instrument: r.instrument, Log: log})
		defer r.cluster.Close()
		r.run(t.Context(), r.cluster.Connect())
	})
	var impure error
	for i := 0; i < len(r.journals) && impure == nil; i++ {
		impure = r.journals[i].checkApply(t)
	}
	r.err = errors.Join(impure, r.err, leak)
	r.trace.markRepeats()
	return r.outcome
}

func (r *trial) run(ctx context.Context, client *rig.Node) {
	r.err = r.awaitReady(ctx)
	if r.err != nil {
		return
	}
	r.locked(func() { r.began, r.armed = time.Now(), true })
	defer r.locked(func() { r.began = time.Time{} })
	ctx, cancel := context.WithCancel(ctx)
	var recorder sync.WaitGroup
	defer recorder.Wait()
	defer cancel()
	recorder.Go(func() { r.recordLeases(ctx) })
	r.failWith(r.step(ctx, "Run", r.scenario.Run, client))
	r.awaitCalm()
	r.failWith(r.awaitReady(ctx))
	if r.err == nil {
		r.record(event{lane: "test", kind: eventCheck, text: "the faults are over"})
		r.failWith(r.step(ctx, "Check", r.scenario.Check, client))
	}
}

// step calls Scenario.Run or Scenario.Check. It converts a panic into an error, so that the
// schedule that caused it is reported.
func (r *trial) step(ctx context.Context, name string, f func(context.Context, *cluster.Cluster) error, client *rig.Node) (err error) {
	timeout := stepTimeout
	for _, fault := range r.plan.faults {
		timeout += fault.lasts
	}
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, workloadKey{}, true), timeout)
	defer cancel()
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("%s panicked: %v\n%s", name, v, debug.Stack())
		}
	}()
	if err := f(ctx, client.Cluster); err != nil {
		return &stepError{name, err}
	}
	return nil
}

// A stepError is the error that Scenario.Run or Scenario.Check has returned.
type stepError struct {
	step string
	err  error
}

func (e *stepError) Error() string { return e.step + ": " + e.err.Error() }
func (e *stepError) Unwrap() error { return e.err }

// awaitCalm waits until there has been no fault for Scenario.Settle, and disarms the trial.
// Faults are still injected in the meantime, because background work has fault points too.
func (r *trial) awaitCalm() {
	r.locked(func() { r.calmFrom(time.Now()) })
	for left := r.scenario.Settle; left > 0; {
		rig.Advance(left)
		r.locked(func() {
			if left = r.scenario.Settle - time.Since(r.calmSince); len(r.disrupted) > 0 {
				left = max(left, time.Second)
			}
			r.armed = left > 0
		})
	}
	r.repairs.Wait()
}

// calmFrom makes Scenario.Settle begin no earlier than t. The caller must hold r.mu.
func (r *trial) calmFrom(t time.Time) {
	if t.After(r.calmSince) {
		r.calmSince = t
	}
}

// awaitReady waits until every node sees all the members and can serve requests.
func (r *trial) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, rig.SettleTime)
	defer cancel()
	for _, n := range r.cluster.All() {
		if !rig.Sees(ctx, n.Cluster, r.scenario.Members) {
			return fmt.Errorf("the cluster is not ready: %s sees %v", r.lane(n), n.View().Members)
		}
		if err := n.AwaitReady(ctx); err != nil {
			return fmt.Errorf("%s is not ready: %w", r.lane(n), err)
		}
	}
	return nil
}

func (r *trial) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

// failWith makes the trial fail, unless err is nil or the trial has already failed.
func (r *trial) failWith(err error) {
	r.locked(func() {
		if r.err == nil {
			r.err = err
		}
	})
}

// record adds an event to the trace.
func (r *trial) record(e event) {
	r.locked(func() {
		if !r.began.IsZero() {
			e.at = time.Since(r.began)
			e.until += e.at
			r.trace = append(r.trace, e)
		}
	})
}

// recordLeases records the time left on each member's lease, periodically until ctx is done.
func (r *trial) recordLeases(ctx context.Context) {
	for tick := time.Tick(leaseInterval); ctx.Err() == nil; {
		var members []*rig.Node
		r.locked(func() { members = r.cluster.All()[:r.scenario.Members] })
		for _, n := range members {
			r.recordLease(n)
		}
		select {
		case <-tick:
		case <-ctx.Done():
		}
	}
}

func (r *trial) recordLease(n *rig.Node) {
	if left := n.Stats().Lease; left > 0 && !n.Killed.Load() {
		r.record(event{lane: r.lane(n), kind: eventLease, until: left})
	}
}

// note records an event on n, unless n has been killed.
func (r *trial) note(n *rig.Node, e event) {
	e.lane = r.lane(n)
	if !n.Killed.Load() {
		r.record(e)
	}
}

// newCall returns the number of a new call.
func (r *trial) newCall() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls++
	return r.calls
}

// callOf returns the number that stands for a posted message or reminder, or zero if id is empty.
func (r *trial) callOf(id string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if id != "" && r.durable[id] == 0 {
		r.calls++
		r.durable[id] = r.calls
	}
	return r.durable[id]
}

func (r *trial) hasFailed(call int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.trace.failedCall(call)
}

func (r *trial) isClient(n *rig.Node) bool { return n.Number >= r.scenario.Members }

func (r *trial) lane(n *rig.Node) string {
	if r.isClient(n) {
		return clientLane
	}
	return fmt.Sprint("member ", n.Number)
}
