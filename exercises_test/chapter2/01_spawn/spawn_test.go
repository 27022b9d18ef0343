package spawn_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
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
			Otherwise: "Children of different parents may have the same name. Each one's ID is its parent's ID, a slash and its " +
				"name.",
			Read: "unique-names",
		}.If(errors.Is(err, actor.ErrNameTaken)))
	}
}

func TestSpawnNamed_RejectsDuplicateName(t *testing.T) {
	s := story.Begin(t, "A duplicate name is rejected, and the existing actor is unaffected.")
	w := newWorld(t, s)
	w.start("", "bank", "bank")
	w.mustReject("", "bank", actor.ErrNameTaken, story.Failure{
		Misconception: "overwrites-the-old-one",
		Happened:      "A second actor was spawned with the name bank while the first was still running.",
		Lesson: "An ID must belong to one actor at a time. A second spawn must fail with actor.ErrNameTaken until the first actor " +
			"has ended.",
		Otherwise: "The spawn failed with another error. While an actor with that ID is registered, the error must match " +
			"actor.ErrNameTaken.",
		Read: "unique-names",
	})
	w.start("bank", "teller", "bank/teller")
	w.mustReject("", "bank/teller", actor.ErrNameTaken, story.Failure{
		Misconception: "only-siblings-share-names",
		Happened:      "bank has a child named teller, and a root actor was then spawned with the name bank/teller.",
		Lesson: "Both actors have the same ID, so a message could reach either. IDs must be unique across the " +
			"whole system, not just among siblings.",
		Otherwise: "The spawn failed with another error. While an actor with that ID is registered, the error must match " +
			"actor.ErrNameTaken.",
		Read: "unique-names",
	})
}

func TestSpawnNamed_RejectionChangesNothing(t *testing.T) {
	s := story.Begin(t, "After a duplicate name is rejected, the name still refers to the original actor.")
	w := newWorld(t, s)
	w.start("", "bank", "bank")
	w.start("bank", "teller", "bank/teller")
	_, err := w.try("bank", "teller")
	if got := w.stopChildren("bank"); got != "bank/teller" {
		s.Fatal(story.Failure{
			Misconception: "registers-before-it-checks",
			Happened:      "A second bank/teller was spawned, and then StopChildren was called for bank.",
			Got:           "Stop called on: " + got, Want: "Stop called on: bank/teller",
			Lesson:    "The rejected actor took the original's place among the children. Check the name before you change anything.",
			Otherwise: "The second spawn must fail, and StopChildren must then stop the first teller, once.",
			Read:      "unique-names",
		}.If(err != nil && strings.Contains(got, "rejected")))
	}
}

func TestSpawnNamed_NameIsReservedUntilEnded(t *testing.T) {
	s := story.Begin(t, "An actor keeps its name until it has finished stopping.")
	w := newWorld(t, s)
	w.start("", "bank", "bank")
	w.start("bank", "teller", "bank/teller")
	if got := w.stopChildren("bank"); got != "bank/teller" {
		s.Fatal(story.Failure{Happened: "StopChildren was called for bank.", Got: "Stop called on: " + got, Want: "Stop called on: bank/teller", Lesson: "Call Stop once on each child.", Read: "children"})
	}
	w.mustReject("bank", "teller", actor.ErrNameTaken, story.Failure{
		Misconception: "free-at-the-stop",
		Happened:      "bank/teller was told to stop. While it was still saving its accounts, another actor was spawned with its name.",
		Lesson: "An actor that has been told to stop is still running. If you release its name before Ended, " +
			"two actors could write to the same file.",
		Otherwise: "The spawn failed with another error. While an actor with that ID is registered, the error must match " +
			"actor.ErrNameTaken.",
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
		id := w.generate("")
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

func TestSpawn_UnderParent(t *testing.T) {
	s := story.Begin(t, "A generated name belongs to a child of the given parent, and isn't reused under a new parent.")
	w := newWorld(t, s)
	var ids []string
	for range 2 {
		w.start("", "bank", "bank")
		id := w.generate("bank")
		if got := w.stopChildren("bank"); got != id || !strings.HasPrefix(id, "bank/") {
			s.Fatal(story.Failure{
				Misconception: "generated-is-a-root",
				Happened:      "Spawn started " + id + " with bank as the parent, and then StopChildren was called for bank.",
				Got:           "Stop called on: " + got, Want: "Stop called on the new child of bank",
				Lesson:    "Apart from its name, the actor must be registered just as SpawnNamed would register it.",
				Otherwise: "StopChildren must stop a child that Spawn started, like any other child.",
				Read:      "generated-names",
			}.If(!strings.HasPrefix(id, "bank/")))
		}
		w.Ended(id)
		w.Ended("bank")
		s.Note("bank", "has stopped")
		ids = append(ids, id)
	}
	if ids[0] == ids[1] {
		s.Fatal(story.Failure{
			Misconception: "counts-for-each-parent",
			Happened:      "bank stopped, and the first child of a new bank got the same ID as the old bank's: " + ids[0] + ".",
			Lesson:        "A message for the old child would reach the new one. Does your counter outlive the parent?", Read: "generated-names",
		})
	}
}

func TestSpawn_SkipsTakenNames(t *testing.T) {
	s := story.Begin(t, "Spawn succeeds even if callers have taken names that look generated.")
	w := newWorld(t, s)
	var picked []string
	for range 3 {
		picked = append(picked, w.generate(""))
	}
	s.Note("", "in a new tree, a caller passes the same names to SpawnNamed:")
	w = newWorld(t, s)
	for _, name := range picked {
		w.start("", name, name)
	}
	s.Note("", `Spawn("")`)
	if _, err := w.Spawn("", &process{w: w}); err != nil {
		s.Fatal(story.Failure{
			Misconception: "nobody-else-writes-that",
			Happened:      "Spawn failed after a caller had chosen the names " + strings.Join(picked, ", ") + " for its own actors.",
			Got:           err, Want: "started with an unused name",
			Lesson: "The caller of Spawn didn't choose the name and can't fix the conflict. If a generated name is taken, " +
				"try the next one.",
			Otherwise: "Spawn must succeed with a name that no running actor has.",
			Read:      "generated-names",
		}.If(errors.Is(err, actor.ErrNameTaken)))
	}
}

func TestSpawn_ConcurrentCallsGetUniqueNames(t *testing.T) {
	s := story.Begin(t, "Fifty concurrent calls to Spawn get fifty different names.")
	w := newWorld(t, s)
	w.generate("")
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
			Happened: "Fifty goroutines called Spawn.",
			Got:      fmt.Sprintf("%d names, error: %v", got, mustReject), Want: "50 names, no error",
			Lesson: "Every call must succeed with a different name. Check that generating a name and registering it are safe for " +
				"concurrent use.",
			Read: "generated-names",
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
			defer story.Done(returned)
			s.Note("", `SpawnNamed("", "bank")`)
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
				Lesson:    "Register the actor before you call Start. Otherwise it runs for a while without being in the tree.",
				Otherwise: "An actor must be able to spawn children from within Start, and both spawns must succeed.",
				Read:      "calling-start-safely",
			}.If(errors.Is(child, actor.ErrStopped)))
		}
	})
}

func TestSpawn_StartCanCallBack(t *testing.T) {
	story.Bubble(t, "An actor with a generated name can spawn a child, and even stop, before Start returns.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.start("", "bank", "bank")
		s.Note("", `Spawn("bank")`)
		go func() {
			_, _ = w.Spawn("bank", &process{w: w, begin: func(id string) {
				child, _ := w.Spawn(id, &process{w: w})
				w.Ended(child)
				w.Ended(id)
				s.Note(id, "has stopped")
			}})
		}()
		s.Settle(story.Failure{
			Misconception: "generates-under-its-lock",
			Happened:      "An actor that was started by Spawn called Spawn from within Start, and deadlocked on a mutex.",
			Lesson:        "Like SpawnNamed, Spawn must release every lock before it calls Start.", Read: "calling-start-safely",
		})
		if got := w.stopChildren("bank"); got != "" {
			s.Fatal(story.Failure{
				Misconception: "a-child-after-the-start",
				Happened:      "A child of bank stopped before its Start returned. Later, StopChildren was called for bank.",
				Got:           "Stop called on: " + got, Want: "no calls to Stop",
				Lesson: "StopChildren must skip a child that has ended. Check that Ended removes it from its parent, and that " +
					"nothing adds it after Start returns.",
				Read: "calling-start-safely",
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
	if got := w.stopChildren("bank"); got != "bank/north bank/south" {
		s.Fatal(story.Failure{
			Misconception: "begins-with",
			Happened:      "bank has the children north and south, and north has a child named teller. There are also root actors named bank2 and bank/west.",
			Got:           "Stop called on: " + got, Want: "Stop called on: bank/north bank/south",
			Lesson: "An ID prefix doesn't identify an actor's children, so record them explicitly. Leave grandchildren " +
				"to their own parent, which may need them while it stops.",
			Otherwise: "StopChildren must call Stop exactly once on each direct child, and on no other actor.",
			Read:      "children",
		}.If(strings.Contains(got, "teller") || strings.Contains(got, "west")))
	}
	w.Ended("bank2/teller")
	w.Ended("bank2")
	w.Ended("bank/south")
	s.Note("bank/south", "has stopped, as have bank2 and its teller")
	if got := w.stopChildren("bank2") + w.stopChildren("bank"); got != "bank/north" {
		s.Fatal(story.Failure{
			Happened: "StopChildren was called for bank again, after bank/south had stopped.",
			Got:      "Stop called on: " + got, Want: "Stop called on: bank/north",
			Lesson: "StopChildren must stop exactly the children that are still running. Check what Ended removes from the " +
				"parent.",
			Read: "children",
		})
	}

	s.Note("", "StopChildren is called for 20 children, which each call Ended from their own goroutine")
	var ending sync.WaitGroup
	for n := range 20 {
		_, err := w.SpawnNamed("bank/west", fmt.Sprint(n), &selfEnding{w: w, ending: &ending})
		s.Need(err, story.Failure{Happened: "SpawnNamed failed for a child of bank/west.", Read: "children"})
	}
	w.StopChildren("bank/west") // the race detector checks this call
	ending.Wait()
}

// A selfEnding process reports its end from its own goroutine, as a real actor does.
type selfEnding struct {
	w      *world
	ending *sync.WaitGroup
	id     string
}

func (p *selfEnding) Start(id string) { p.id = id }
func (p *selfEnding) Stop()           { p.ending.Go(func() { p.w.Ended(p.id) }) }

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
			Happened: "Fifty goroutines each tried to spawn an actor named bank.",
			Got:      fmt.Sprintf("%d succeeded, %d started", won, started), Want: "1 succeeded, 1 started",
			Lesson: "Exactly one spawn must succeed and start. Check that the name is checked and registered under the same lock.",
			Read:   "unique-names",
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
		Otherwise:     "The spawn failed with another error. If the parent has stopped, the error must match actor.ErrStopped.",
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
	if err = s.Did(`Spawn("bank")`, err); !s.Is(err, actor.ErrStopped) {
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
		w.start("", "bank", "bank")
		for range 1 + rng.IntN(4) {
			w.Ended("bank")
			s.Note("bank", "has stopped")
			_, _ = w.try("", "bank")
		}
		s.Note("", "%d different actors have had the name bank", w.starts())
	})
}

// The race detector reports any access that a solution leaves unguarded.
func TestStopChildren_ConcurrentWithSpawn(t *testing.T) {
	s := story.Begin(t, "StopChildren is safe while the parent's other children start and end.")
	w := newWorld(t, s)
	parent := w.generate("")
	var stops atomic.Int32
	_, _ = w.SpawnNamed(parent, "clerk", quiet{&stops})
	var all sync.WaitGroup
	for n := range 50 {
		all.Go(func() { w.StopChildren(parent) })
		all.Go(func() {
			if id, err := w.SpawnNamed(parent, fmt.Sprint("porter", n%10), quiet{}); err == nil {
				w.Ended(id)
			}
		})
	}
	if all.Wait(); stops.Load() == 0 {
		s.Fatal(story.Failure{
			Happened: "StopChildren was called fifty times, and never stopped a child that was running all along.",
			Lesson:   "StopChildren must call Stop on every child that is running.", Read: "what-to-write",
		})
	}
}
