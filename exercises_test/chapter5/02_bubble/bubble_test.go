package bubble_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/judge"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// sweeps checks that the learner's test passes on the sweeper. The sweeper's Drop calls
// forgotten synchronously, so a test deadlocks if its callback waits for the caller of
// Drop.
func sweeps(b judge.Bench, f story.Failure) {
	b.T.Helper()
	if o := judge.Try(b.T, "sweeper"); o.Ending == judge.Hung && !o.RealTime {
		f.Read = "the-caches-contract"
	}
	b.Accepts("sweeper", f)
}

// accepted checks that the learner's test passes on a correct cache.
func accepted(t *testing.T, claim string) judge.Bench {
	t.Helper()
	b := judge.Bench{T: t, Story: story.Begin(t, claim), Exercise: "5.2", What: "a cache", Leaves: "nobody-closes-it"}
	sweeps(b, story.Failure{
		Happened: "This cache sweeps its entries once a second.",
		Lesson:   "This cache is correct, so your test must pass on it. Compare the assertion that failed with the contract.",
		Read:     "running-in-a-bubble",
	})
	return b
}

func TestCache_AcceptsCorrectCache(t *testing.T) {
	b := judge.Bench{T: t, Story: story.Begin(t, "Your test passes on a correct implementation."), Exercise: "5.2", What: "a cache", Leaves: "nobody-closes-it"}
	sweeps(b, story.Failure{
		Misconception: "mixes-in-real-time",
		Happened:      "This cache sweeps its entries once a second.",
		Lesson:        "Only goroutines and timers created inside a bubble use its virtual clock.",
		Otherwise:     "This cache is correct, so your test must pass on it. Compare the assertion that failed with the contract.",
		Read:          "running-in-a-bubble",
	}.If(judge.Try(t, witness.Name).Mentions("in a bubble: false")))
}

func TestCache_AcceptsAsyncCallbacks(t *testing.T) {
	accepted(t, "Your test waits for other goroutines before it asserts.").Accepts("timers", story.Failure{
		Misconception: "asserts-before-all-is-quiet",
		Happened:      "This cache calls forgotten from a separate goroutine.",
		Lesson: "This cache is correct, so your test must pass on it. Check that you let other goroutines run before you assert; " +
			"synctest.Wait does that.",
		Read: "waiting-for-other-goroutines",
	})
}

func TestCache_UsesVirtualTime(t *testing.T) {
	b := accepted(t, "Your test runs in virtual time.")
	const most = time.Second // a bubble never waits
	if took := judge.Try(t, "sweeper").Waited; took > most {
		b.Story.Fatal(story.Failure{
			Misconception: "patience-instead",
			Happened:      "Your test waited in real time.",
			Got:           took.Round(time.Second / 10), Want: "a few milliseconds",
			Lesson: "A hundred tests like this would take so long that people would stop running them.",
			Read:   "running-in-a-bubble",
		})
	}
}

func TestCache_CatchesEarlyExpiry(t *testing.T) {
	accepted(t, "Your test catches a cache that expires entries early.").Catches(expiresEarly, story.Failure{
		Misconception: "shortens-the-time-outs",
		Happened:      "This cache caps the idle timeout, which only shows when the timeout is long.",
		Lesson:        "With virtual time, a test can use the same durations as production.",
		Otherwise:     "Your test must check that an entry is still there just before its idle timeout.",
		Read:          "using-real-durations",
	}.If(judge.Try(t, witness.Name).Mentions("short timeout: true")))
}

func TestCache_CatchesLateExpiry(t *testing.T) {
	accepted(t, "Your test catches a cache that expires entries late.").Catches(expiresLate, story.Failure{
		Misconception: "an-hour-costs-nothing",
		Happened:      "An entry that should have expired is still there after 41s, but is gone after 81s.",
		Lesson:        "Sleeping is free in a bubble, but if you wait longer than the contract allows, you miss late expiry.",
		Otherwise:     "Your test must check that an unused entry is gone by the latest time that the contract allows.",
		Read:          "the-caches-contract",
	}.If(judge.Try(t, neverExpires.Name).Ending == judge.Failed))
}

func TestCache_CatchesExpiryOfAllEntries(t *testing.T) {
	accepted(t, "Your test catches a cache that expires entries that are in use.").Catches(expiresAll, story.Failure{
		Misconception: "only-that-it-goes",
		Happened:      "When one entry expires, this cache removes all the others too.",
		Lesson:        "Test what must not happen as well as what must.",
		Read:          "the-caches-contract",
	})
}

func TestCache_CatchesExpiryDespiteReads(t *testing.T) {
	accepted(t, "Your test checks that Get counts as a use.").Catches(ignoresReads, story.Failure{
		Misconception: "a-get-is-no-use",
		Happened:      "An entry that is read every few seconds still expires after 40s.",
		Lesson:        "An active user's session must not expire.",
		Read:          "the-caches-contract",
	})
}

func TestCache_CatchesRetainedEntry(t *testing.T) {
	accepted(t, "Your test checks that an expired entry is really gone.").Catches(keepsExpired, story.Failure{
		Misconception: "believes-what-it-is-told",
		Happened:      "This cache calls forgotten but keeps the entry.",
		Lesson:        "Check the cache's contents as well as its callbacks.",
		Read:          "the-caches-contract",
	})
}

func TestCache_CatchesDuplicateCallback(t *testing.T) {
	accepted(t, "Your test catches duplicate callbacks.").Catches(reportsTwice, story.Failure{
		Misconception: "told-at-least-once",
		Happened:      "This cache calls forgotten for each expired entry, and again a second later.",
		Lesson:        "A duplicate callback could close a new session that has the same key. Count the calls.",
		Read:          "the-caches-contract",
	})
}

func TestCache_CatchesMissingExpiry(t *testing.T) {
	accepted(t, "Your test catches a cache that never expires entries.").Catches(neverExpires, story.Failure{
		Happened: "This cache keeps every entry forever.", Lesson: "Sleep past the idle timeout, then check the entry.", Read: "the-caches-contract",
	})
}

func TestCache_CatchesPinnedEntry(t *testing.T) {
	accepted(t, "Your test checks that an entry still expires after it has been read.").Catches(pinsWhatIsRead, story.Failure{
		Happened: "This cache keeps an entry forever once it has been read.", Lesson: "After a Get, sleep past the idle timeout again and check the entry.", Read: "the-caches-contract",
	})
}

func TestCache_CatchesSlightlyLateExpiry(t *testing.T) {
	accepted(t, "Your test allows expiry to be only a second late.").Catches(lags, story.Failure{
		Happened: "An unused entry is still there after 44s.", Lesson: "Check just after the latest time that the contract allows.", Read: "the-caches-contract",
	})
}

func TestCache_CatchesExpiryDespiteWrites(t *testing.T) {
	accepted(t, "Your test checks that Put counts as a use.").Catches(ignoresWrites, story.Failure{Misconception: "one-put-is-enough",
		Happened: "An entry expires 40s after its first Put, even if it is overwritten.", Lesson: "Put a key a second time.", Read: "the-caches-contract",
	})
}

func TestCache_CatchesRetainedDrop(t *testing.T) {
	accepted(t, "Your test checks that a dropped entry is really gone.").Catches(keepsDropped, story.Failure{Misconception: "reported-is-removed",
		Happened: "Get still finds an entry after Drop.", Lesson: "Check the cache's contents as well as its callbacks.", Read: "the-caches-contract",
	})
}

// Limitation: a bubble can't measure performance.
func TestLimitation_VirtualTimeHidesSlowness(t *testing.T) {
	b := accepted(t, "Computation takes no virtual time, however slow it is.")
	o := judge.Try(t, slow.Name)
	b.Story.Note("your test", "%s on a cache that %s", o.Ending, slow.Does)
}
