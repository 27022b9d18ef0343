package eviction_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const evictionRule = "A sweep may stop an actor only if it has been idle for Policy.Idle since its start or its last message, or if " +
	"more than Policy.Most actors are active. A zero value turns that rule off."

// lastUse is the latest event before which an actor's idle time cannot have begun.
type lastUse struct {
	what string
	at   time.Duration
}

func (w *world) recordUse(id cluster.Identity, what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.used[id] = lastUse{what, w.now()}
}

// describeEarly describes a stop of id at this moment, or returns "" if the policy might allow it. Every test checks
// this first, because its own lessons assume that no actor was stopped early. The caller must hold w.mu.
func (w *world) describeEarly(id cluster.Identity) string {
	use, known := w.used[id]
	mayBeExpired := w.policy.Idle > 0 && w.now()-use.at >= w.policy.Idle
	mayBeOverLimit := w.policy.Most > 0 && len(w.used) > w.policy.Most
	if !known || mayBeExpired || mayBeOverLimit {
		return ""
	}
	return fmt.Sprintf("%s was stopped only %v after it %s. Policy.Idle is %v, Policy.Most is %d, and the number of actors was %d.",
		id, w.now()-use.at, use.what, w.policy.Idle, w.policy.Most, len(w.used))
}

// describeGhost describes a stop of id at this moment if it is wrong, and an earlier actor of id has ended by itself.
// Otherwise, it returns "". The caller must hold w.mu.
func (w *world) describeGhost(id cluster.Identity) string {
	at, quit := w.quit[id]
	if !quit {
		return ""
	}
	ended := fmt.Sprintf("An actor of %s ended by itself at %v.", id, at)
	switch _, exists := w.used[id]; {
	case !exists:
		return ended + " A sweep stopped it anyway."
	case w.stopping[id]:
		return ended + " Its successor was then stopped twice."
	case w.describeEarly(id) != "":
		return ended + " Its successor was then stopped too early."
	}
	return ""
}

// reportEarly ends the test. It names a cause only if an experiment confirms it.
func (w *world) reportEarly(happened string) {
	w.t.Helper()
	w.cancel() // keeps further sweeps out of the report
	roomy := w.policy
	roomy.Most = 1000
	if w.policy.Most == 0 && w.stopsNewActor(w.policy) && !w.stopsNewActor(roomy) {
		w.s.Fatal(story.Failure{
			Misconception: "zero-is-a-limit",
			Happened:      happened,
			Lesson:        "Your sweep stops a new actor if Most is 0, but not if it is 1000. A Most of zero means that there is no limit.",
			Read:          "limiting-the-number-of-actors",
		})
	}
	w.s.Fatal(story.Failure{Happened: happened, Otherwise: evictionRule, Read: "what-to-write"}.If(false))
}

// stopsNewActor reports whether another Passivator with the given policy stops its only actor at the first sweep.
func (w *world) stopsNewActor(policy eviction.Policy) bool {
	var stopped atomic.Bool
	ctx, cancel := context.WithTimeout(w.t.Context(), policy.Sweep+tick)
	defer cancel()
	w.s.Aside(fmt.Sprintf("a new Passivator with the policy %+v starts user/1, sweeps once, and ends it", policy), func() {
		p := eviction.New(policy, func(cluster.Identity) { stopped.Store(true) })
		_ = p.Started(user(1)) // an actor that is rejected isn't stopped either
		p.Run(ctx)
		p.Ended(user(1))
	})
	return stopped.Load()
}
