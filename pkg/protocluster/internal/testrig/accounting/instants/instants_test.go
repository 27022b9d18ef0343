// Package instants_test aims work at the very instants at which something happens to an activation or a member. Virtual time doesn't
// advance within an instant, so only the order of the goroutines decides the outcome. The tests therefore find little by themselves,
// and much more under make jitter.
//
// A scene is one small cluster with one event. It starts a burst of its workload whenever a node installs a view, an activation
// starts, restarts or stops, or a lease lapses or returns. Each workload has its own file, and checks what the manual promises
// for it. Every scene also checks that no identity is active twice.
package instants_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// An event is what happens during a scene.
type event string

const (
	start    event = "start"    // the actors stop themselves, and start again
	eviction event = "eviction" // they are evicted
	panics   event = "panic"    // they panic
	join     event = "join"
	leave    event = "leave"
	replace  event = "replace"    // one member leaves while another joins
	shrink   event = "two-leaves" // two members leave at once
	kill     event = "kill"
	lapse    event = "lapse" // every member's lease lapses and returns
)

var events = []event{start, eviction, panics, join, leave, replace, shrink, kill, lapse}

// A sort is a combination of a lookup and the options of a kind.
type sort string

const (
	gossiped        sort = "disthash" // without a view store
	eventual        sort = "eventual" // with a view store
	strict          sort = "strict"
	durable         sort = "durable"
	batched         sort = "batched" // durable, with state.BatchCommits
	durableEventual sort = "durable-eventual"
)

var (
	durableSorts = []sort{durable, batched, durableEventual}
	allSorts     = []sort{gossiped, eventual, strict, durable, batched, durableEventual}
)

func (s sort) isStrict() bool  { return s == strict || s == durable || s == batched }
func (s sort) isDurable() bool { return s == durable || s == batched || s == durableEventual }

// A workload is the work of one scene. It may use the scene's mutex.
type workload interface {
	// kinds returns the kinds to host. The first is the one whose activations the scene observes and disturbs.
	kinds() []cluster.Kind
	// burst makes a few calls from the given node. Bursts run concurrently.
	burst(t *testing.T, from *cluster.Cluster, random *rand.Rand)
	// check runs once the event is over and the bursts have returned.
	check(t *testing.T)
}

// play runs a workload through every event, with each of the sorts five times. Outside the soak, it gives each event only one scene, except
// under make jitter.
func play(t *testing.T, sorts []sort, newWorkload func(*scene) workload) {
	t.Helper()
	scenes := uint64(5 * len(sorts))
	if !soak.Long() && os.Getenv("JITTER") == "" {
		scenes = 1
	}

	seeds := soak.Seeds(t, scenes)
	for i, e := range events {
		for _, seed := range seeds {
			s := sorts[(seed+uint64(i))%uint64(len(sorts))]
			t.Run(fmt.Sprint(e, "/", s, "/", seed), func(t *testing.T) {
				scene := newScene(e, s, rand.New(rand.NewPCG(seed, uint64(i))))
				scene.run(t, newWorkload(scene))
			})
		}
	}
}
