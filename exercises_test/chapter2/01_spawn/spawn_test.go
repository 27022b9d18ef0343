package spawn_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestSpawnNamed_NamesAreScopedToParent(t *testing.T) {
	s := story.Begin(t, "Actors with different parents can have the same name.")
	w := newWorld(t, s)
	w.start("", "bank", "bank")
	w.start("", "shop", "shop")
	w.start("bank", "teller", "bank/teller")
	if _, err := w.try("shop", "teller"); err != nil {
		s.Fatal(story.Failure{
			Misconception: "one-name-for-all",
			Happened:      "bank has a child named teller, and shop tried to spawn a child with the same name.",
			Got:           outcome(err), Want: "started as shop/teller",
			Lesson: "A parent shouldn't need to know every name in the system. Only the ID must be unique, and it includes the parent's ID.",
			Read:   "unique-names",
		})
	}
}

func TestSpawnNamed_RejectsDuplicateName(t *testing.T) {
	s := story.Begin(t, "A duplicate name is rejected, and the existing actor is unaffected.")
	w := newWorld(t, s)
	w.start("", "bank", "bank")
	w.mustReject("", "bank", actor.ErrNameTaken, story.Failure{
		Misconception: "overwrites-the-old-one",
		Happened:      "A second actor was spawned with the name bank while the first was still running.",
		Lesson:        "Messages for the first actor now reach a different one, and the first can never be stopped because it is no longer registered.",
		Read:          "unique-names",
	})
	w.start("bank", "teller", "bank/teller")
	w.mustReject("", "bank/teller", actor.ErrNameTaken, story.Failure{
		Misconception: "only-siblings-share-names",
		Happened:      "bank has a child named teller, and a root actor was then spawned with the name bank/teller.",
		Lesson: "Both actors have the same ID, so a message could reach either. IDs must be unique across the " +
			"whole system, not just among siblings.",
		Read: "unique-names",
	})
}

func TestSpawnNamed_NameIsReservedUntilEnded(t *testing.T) {
	s := story.Begin(t, "An actor keeps its name until it has finished stopping.")
	w := newWorld(t, s)
	w.start("", "bank", "bank")
	w.start("bank", "teller", "bank/teller")
	w.StopChildren("bank")
	if got := w.stopCalls(); got != "bank/teller" {
		s.Fatal(story.Failure{Happened: "StopChildren was called for bank.", Got: "Stop called on: " + got, Want: "Stop called on: bank/teller", Lesson: "Call Stop once on each child.", Read: "children"})
	}
	w.mustReject("bank", "teller", actor.ErrNameTaken, story.Failure{
		Misconception: "free-at-the-stop",
		Happened:      "bank/teller was told to stop. While it was still saving its accounts, another actor was spawned with its name.",
		Lesson: "An actor that has been told to stop is still running. If you release its name before Ended, " +
			"two actors could write to the same file.",
		Read: "releasing-a-name",
	})
	w.Ended("bank/teller")
	s.Note("bank/teller", "has stopped")
	w.start("bank", "teller", "bank/teller")
}

func TestSpawn_NeverReusesName(t *testing.T) {
	s := story.Begin(t, "Spawn never reuses a generated name.")
	w := newWorld(t, s)
	had := map[string]bool{}
	for n := range 6 {
		id, err := w.Spawn("", &process{w: w})
		s.Need(s.Did("Spawn, which returns "+id, err), story.Failure{Happened: "Spawn returned an error.", Lesson: "Spawn can always generate an unused name.", Read: "generated-names"})
		if had[id] {
			s.Fatal(story.Failure{
				Misconception: "counts-the-living",
				Happened:      fmt.Sprintf("The name %s was generated again after its first actor had stopped.", id),
				Lesson:        "Another actor may still hold the old address, and its messages would now reach an unrelated actor.",
				Read:          "generated-names",
			})
		}
		had[id] = true
		if n%2 == 1 {
			w.Ended(id)
			s.Note(id, "has stopped")
		}
	}
}

func TestSpawn_SkipsTakenNames(t *testing.T) {
	s := story.Begin(t, "Spawn succeeds even if callers have taken names that look generated.")
	w := newWorld(t, s)
	var picked []string
	for range 3 {
		id, err := w.Spawn("", &process{w: w})
		s.Need(s.Did("Spawn, which returns "+id, err), story.Failure{Happened: "Spawn returned an error.", Lesson: "Spawn can always generate an unused name.", Read: "generated-names"})
		picked = append(picked, id)
	}
	s.Note("", "in a new tree, a caller passes the same names to SpawnNamed:")
	w = newWorld(t, s)
	for _, name := range picked {
		w.start("", name, name)
	}
	if id, err := w.Spawn("", &process{w: w}); s.Did("Spawn, which returns "+id, err) != nil {
		s.Fatal(story.Failure{
			Misconception: "nobody-else-writes-that",
			Happened:      "Spawn failed after a caller had chosen the names " + strings.Join(picked, ", ") + " for its own actors.",
			Got:           err, Want: "started with an unused name",
			Lesson: "The caller of Spawn didn't choose the name and can't fix the conflict. If a generated name is taken, try the next one.", Read: "generated-names",
		})
	}
}

func TestSpawn_ConcurrentCallsGetUniqueNames(t *testing.T) {
	s := story.Begin(t, "Fifty concurrent calls to Spawn get fifty different names.")
	w := newWorld(t, s)
	_, err := w.Spawn("", &process{w: w})
	s.Need(s.Did("Spawn", err), story.Failure{Happened: "Spawn returned an error.", Lesson: "Spawn can always generate an unused name.", Read: "generated-names"})
	ids, errs := make([]string, 50), make([]error, 50)
	var all sync.WaitGroup
	for n := range ids {
		all.Go(func() {
			if ids[n], errs[n] = w.Spawn("", &process{w: w}); errs[n] == nil {
				w.Ended(ids[n])
			}
		})
		all.Go(func() { w.StopChildren("nobody") }) // its own goroutine, so that another call's lock cannot hide a data race
	}
	all.Wait()
	slices.Sort(ids)
	if got, mustReject := len(slices.Compact(ids)), errors.Join(errs...); got != 50 || mustReject != nil {
		s.Fatal(story.Failure{
			Happened: "Fifty goroutines called Spawn.", Got: fmt.Sprintf("%d names, error: %v", got, mustReject), Want: "50 names, no error",
			Lesson: "Two goroutines may generate a name at the same time. Guard the counter with a lock.", Read: "generated-names",
		})
	}
}

func TestSpawnNamed_StartCanSpawnChildren(t *testing.T) {
	story.Bubble(t, "An actor can spawn children from within Start.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.start("", "shop", "shop")
		var child error
		p := &process{w: w, begin: func(id string) { _, child = w.try(id, "teller") }}
		var parentErr error
		returned := make(chan struct{})
		go func() {
			defer close(returned)
			_, parentErr = w.SpawnNamed("", "bank", p)
		}()
		s.Settle(story.Failure{
			Misconception: "starts-under-its-lock",
			Happened:      "bank spawned a child from within Start and deadlocked on a mutex.",
			Lesson: "Start runs the actor's code, which may call back into the tree. Update the tree under the " +
				"lock, then unlock before you call Start.",
			Read: "calling-start-safely",
		})
		<-returned
		if parentErr != nil || child != nil {
			s.Fatal(story.Failure{
				Misconception: "entered-after-the-start",
				Happened:      "bank spawned a child from within Start.",
				Got:           fmt.Sprintf("bank: %s; its child: %s", outcome(parentErr), outcome(child)), Want: "both started",
				Lesson: "Register the actor before you call Start. Otherwise it runs for a while without being in the tree.",
				Read:   "calling-start-safely",
			})
		}
	})
}

func TestStopChildren_StopsOnlyDirectChildren(t *testing.T) {
	s := story.Begin(t, "StopChildren stops only the direct children of an actor.")
	w := newWorld(t, s)
	w.start("", "bank", "bank")
	w.start("", "bank2", "bank2")
	w.start("bank", "north", "bank/north")
	w.start("bank", "south", "bank/south")
	w.start("bank/north", "teller", "bank/north/teller")
	w.start("bank2", "teller", "bank2/teller")
	w.start("", "bank/west", "bank/west") // a root actor, despite its name
	w.StopChildren("bank")
	w.mu.Lock()
	slices.Sort(w.stopped)
	w.mu.Unlock()
	if got := w.stopCalls(); got != "bank/north bank/south" {
		s.Fatal(story.Failure{
			Misconception: "begins-with",
			Happened:      "bank has the children north and south, and north has a child named teller. There are also root actors named bank2 and bank/west.",
			Got:           "Stop called on: " + got, Want: "Stop called on: bank/north bank/south",
			Lesson: "An ID prefix doesn't identify an actor's children, so record them explicitly. Leave grandchildren " +
				"to their own parent, which may need them while it stops.",
			Read: "children",
		})
	}
	w.Ended("bank2/teller")
	w.Ended("bank2")
	w.Ended("bank/south")
	s.Note("bank/south", "has stopped, as have bank2 and its teller")
	w.StopChildren("bank2")
	w.StopChildren("bank")
	if got := w.stopCalls(); got != "bank/north bank/south bank/north" {
		s.Fatal(story.Failure{
			Happened: "StopChildren was called for bank again, after bank/south had stopped.",
			Got:      "all calls to Stop: " + got, Want: "all calls to Stop: bank/north bank/south bank/north",
			Lesson: "Ended must remove an actor from its parent's children.",
			Read:   "children",
		})
	}
}

func TestSpawnNamed_IsAtomic(t *testing.T) {
	s := story.Begin(t, "Of fifty concurrent attempts to take one name, exactly one succeeds.")
	w := newWorld(t, s)
	w.start("", "shop", "shop")
	errs := make([]error, 50)
	var all sync.WaitGroup
	for n := range errs {
		all.Go(func() { _, errs[n] = w.SpawnNamed("", "bank", &process{w: w}) })
	}
	all.Wait()
	won := 0
	for _, err := range errs {
		if err == nil {
			won++
		}
	}
	if started := w.starts() - 1; won != 1 || started != 1 {
		s.Fatal(story.Failure{
			Happened: "Fifty goroutines each tried to spawn an actor named bank.", Got: fmt.Sprintf("%d succeeded, %d started", won, started), Want: "1 succeeded, 1 started",
			Lesson: "This is a check-then-act race. Check the name and register it under the same lock.", Read: "unique-names",
		})
	}
}

// This test comes late because it may leave a spinning Spawn behind, which would block
// Settle in the tests after it.
func TestSpawnNamed_RejectsStoppedParent(t *testing.T) {
	s := story.Begin(t, "An actor that has stopped cannot spawn children.")
	w := newWorld(t, s)
	w.start("", "bank", "bank")
	w.Ended("bank")
	s.Note("bank", "has stopped")
	w.mustReject("bank", "teller", actor.ErrStopped, story.Failure{
		Misconception: "orphans-children",
		Happened:      "SpawnNamed was called with bank as the parent, after bank had stopped.",
		Lesson:        "Children stop with their parent. This one would be an orphan and run until the process exits.",
		Read:          "children",
	})
	f := story.Failure{
		Misconception: "refused-is-taken",
		Happened:      "Spawn was called with bank as the parent, after bank had stopped, and never returned.",
		Lesson:        "Retrying with another name helps only if the name was taken. Why did this attempt fail?",
		Read:          "children",
	}
	var err error
	again := func() { _, _ = w.SpawnNamed("", "bank", &process{w: w}) }
	defer func() { go again() }() // releases a Spawn that is retrying until the parent exists, unless it holds the lock
	s.Returns(func() { _, err = w.Spawn("bank", &process{w: w}) }, f)
	if err = s.Did(`Spawn("bank")`, err); !errors.Is(err, actor.ErrStopped) {
		f.Misconception, f.Happened, f.Got, f.Want = "", "Spawn was called with bank as the parent, after bank had stopped.", outcome(err), outcome(actor.ErrStopped)
		f.Lesson = "Spawn must reject a stopped parent, just as SpawnNamed does."
		s.Fatal(f)
	}
	w.start("", "bank", "bank")
	w.start("bank", "teller", "bank/teller")
}

// A name does not always refer to the same actor.
func TestLimitation_NamesCanBeReused(t *testing.T) {
	story.Seeds(t, 10, "A name can refer to different actors over time.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		lives := 2 + rng.IntN(4)
		for range lives {
			w.start("", "bank", "bank")
			w.Ended("bank")
			s.Note("bank", "has stopped")
		}
		if got, want := strings.Join(w.started, " "), strings.TrimSpace(strings.Repeat("bank ", lives)); got != want {
			s.Fatal(story.Failure{Happened: "An actor stopped, and another was spawned with the same name.", Got: got, Want: want, Lesson: "A name becomes available again after Ended.", Read: "what-this-does-not-guarantee"})
		}
		s.Note("", "%d different actors have had the name bank", lives)
	})
}
