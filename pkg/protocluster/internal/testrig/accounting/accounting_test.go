// Package accounting_test sends jobs to every sort of kind in every way, while activations are evicted, panic or stop, while
// members join, leave or crash, and while the store is down or locked. It checks that:
//
//   - each job is handled or fails its call, unless it was a one-way message on a member that crashed, or to a PID on one that had left;
//   - no job is saved twice, and a handler runs twice only for a posted or deduplicated call that a fault has interrupted,
//     or for a message behind a failed save in a batch;
//   - a job whose caller was told that it was not delivered has no effect, and one that was handled without a crash is saved.
//
// Package router has the same count for plain actors.
package accounting_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const (
	identities = 4  // for each kind and way
	jobsEach   = 12 // for each identity
	victim     = 2  // the member that leaves or fails

	quickJob, slowJob = 20 * time.Millisecond, 700 * time.Millisecond
)

var (
	statelessKinds     = []string{"eventual", "strict", "typed"}
	deduplicatingKinds = []string{"durable", "durable-eventual", "typed-durable", "batched", "journaled"}
	kinds              = slices.Concat(statelessKinds, []string{"keep"}, deduplicatingKinds)

	// A way with "by" passes through a front: a plain actor, or a virtual actor of that kind. With "ack", the caller's reply comes first.
	ways = []string{
		"send", "request", "keyed", "post", "publish",
		"ack-stash", "keyed-ack-stash", "stash", "send-stash", "post-stash", "post-ack-stash",
		"send-await", "await", "post-await",
		"send-forward by actor", "forward by actor", "ack-forward by actor",
		"send-forward by strict", "forward by strict", "ack-forward by strict",
		"send-forward by durable", "forward by durable", "ack-forward by durable", "keyed-ack-forward by durable", "post-forward by durable",
	}
	events = []string{"nothing", "evict", "panic", "stop", "join", "leave", "replace", "reset", "kill", "crash", "pause", "outage", "lock"}
)

// A target is a virtual actor that receives jobs in one way.
type target struct {
	kind, way, name string

	pid     *actor.PID
	exposed bool         // it, its front or its topic began on the victim
	bounced atomic.Int32 // dead letters that name the target but not the job
}

func (g *target) id() cluster.Identity { return cluster.Identity{Kind: g.kind, Identity: g.name} }
func (g *target) stateful() bool       { return !slices.Contains(statelessKinds, g.kind) }
func (g *target) deduplicates() bool   { return slices.Contains(deduplicatingKinds, g.kind) }
func (g *target) posted() bool         { return strings.HasPrefix(g.way, "post") && g.front() == "" }

// front returns the sort of actor that forwards the target's jobs, or "".
func (g *target) front() string {
	_, by, _ := strings.Cut(g.way, " by ")
	return by
}

// awaited reports whether the caller waits for the handler's own reply.
func (g *target) awaited() bool {
	return slices.Contains([]string{"request", "keyed", "stash", "await"}, g.way) || strings.HasPrefix(g.way, "forward")
}

// A job is the record of one message.
type job struct {
	*target

	runs, done, dead, saved atomic.Int32
	stashed                 atomic.Bool
	forwarded               atomic.Pointer[time.Time] // when its front sent it on
	err                     error                     // what its caller received
}

// targetsFor returns every valid combination of a kind and a way. Outside the soak, it returns one identity of two kinds for each way.
func targetsFor(random *rand.Rand) (all []*target) {
	for _, way := range ways {
		valid := slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool {
			g := target{kind: kind, way: way}
			return g.posted() && !g.stateful() || way == "keyed" && !g.deduplicates()
		})
		chosen := slices.Repeat(valid, identities)
		if !soak.Long() {
			random.Shuffle(len(valid), func(i, j int) { valid[i], valid[j] = valid[j], valid[i] })
			chosen = valid[:2]
		}
		for _, kind := range chosen {
			all = append(all, &target{kind: kind, way: way, name: fmt.Sprintf("n%d-%d", len(all), random.IntN(1000))})
		}
	}
	return all
}

// isFatal reports whether the event makes the victim lose its activations.
func isFatal(event string) bool { return event == "kill" || event == "crash" || event == "pause" }

// wentToAMemberThatHadLeft reports whether j's front has sent it to a PID on the victim, once that had all but left.
func (w *world) wentToAMemberThatHadLeft(j *job) bool {
	const lastMoments = 2 * grains.RefuseFor
	forwarded := j.forwarded.Load()
	onVictim := j.pid.Address == testkit.NodeAddress(victim)
	return onVictim && forwarded != nil && !w.left.IsZero() && w.left.Sub(*forwarded) < lastMoments
}

// fault returns what went wrong with j, or "".
func (w *world) fault(j *job) string {
	runs, saved, dead := j.runs.Load(), j.saved.Load(), j.dead.Load()
	crashed := isFatal(w.event) && j.exposed
	saveFailed := j.stateful() && (w.event == "outage" || w.event == "lock")
	interrupted := crashed || saveFailed || strings.HasSuffix(j.way, "await") && w.event != "nothing" && w.event != "evict"
	repeatable := j.posted() || j.awaited() && j.deduplicates() || j.kind == "batched" && crashed
	effect := j.done.Load() > 0
	if j.stateful() {
		effect = saved > 0
	}
	switch {
	case saved > 1:
		return "saved twice"
	case runs > 1 && (!repeatable || !interrupted):
		return "ran twice"
	case errors.Is(j.err, actor.ErrNotDelivered) && !errors.Is(j.err, actor.ErrUnknownOutcome) && effect:
		return "ran although not delivered"
	case j.err != nil:
		return ""
	case effect && dead > 0:
		return "ran and is a dead letter"
	case effect:
		return ""
	case j.awaited() || j.posted():
		return "confirmed without effect"
	case crashed:
		return ""
	case dead > 0, runs == 0 && j.bounced.Add(-1) >= 0:
		if w.wentToAMemberThatHadLeft(j) {
			return ""
		}
		return "is a dead letter"
	case runs > 0 && j.way == "send-await" && (w.event == "panic" || w.event == "stop"):
		return "" // its continuation was dropped; see ReenterAfter
	case runs == 0 && w.event == "reset" && j.front() != "":
		return "" // its front has sent it to a PID, which nothing confirms
	case runs > 0:
		return "ran but was not saved"
	}
	return "vanished"
}

func TestEveryMessageIsAccountedFor_Slow(t *testing.T) {
	turn := soak.Turn(t)
	for e, event := range events {
		for i, work := range []time.Duration{quickJob, slowJob} {
			t.Run(fmt.Sprint(event, "/work=", work), func(t *testing.T) {
				t.Parallel()
				w := newWorld(event, work, rand.New(rand.NewPCG(turn, uint64(2*e+i))))
				w.run(t, (int(turn)+e+i)%2 == 1)
				w.check(t)
			})
		}
	}
}

// Package instants aims fewer sorts of calls at more instants.
func TestEveryMessageIsAccountedFor_AtViewChanges_Slow(t *testing.T) {
	turn := soak.Turn(t)
	for e, event := range []string{"join", "leave", "replace", "kill"} {
		t.Run(event, func(t *testing.T) {
			t.Parallel()
			w := newWorld(event, time.Nanosecond, rand.New(rand.NewPCG(turn, uint64(e))))
			w.atViews = true
			w.run(t, (int(turn)+e)%2 == 1)
			w.check(t)
		})
	}
}

// check reports the faults of all jobs.
func (w *world) check(t *testing.T) {
	t.Helper()
	faults, handled := map[string][]*job{}, 0
	for _, j := range w.jobs {
		if fault := w.fault(j); fault != "" {
			faults[fault+": "+j.way] = append(faults[fault+": "+j.way], j)
		}
		handled += int(min(j.done.Load(), 1))
	}

	for fault, jobs := range faults {
		t.Errorf("%s: %d jobs, such as one for %v at %v, whose caller got %v", fault, len(jobs), jobs[0].id(), jobs[0].pid, jobs[0].err)
	}
	if handled < len(w.jobs)/2 { // a cluster that fails every request would account for them too
		t.Errorf("only %d of %d jobs were handled", handled, len(w.jobs))
	}
}
