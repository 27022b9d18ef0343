package nemesis_test

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	nemesis "github.com/protocluster/workshop/chapters/chapter5/04_nemesis"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// These limit how often Break may run a world: a generous multiple of Tries, plus one run
// per subset of each failing schedule.
const (
	most   = 3 * nemesis.Tries
	shrink = 1 << nemesis.Faults
)

// search runs Break on f and returns its result and the number of runs. Break may call
// the world concurrently. If it exceeds the limit, the test fails.
func search(s *story.Story, f failover, seed uint64) (found nemesis.Schedule, runs int64, err error) {
	var all, broke atomic.Int64
	tooMany := func() bool { return all.Load() > most+shrink*broke.Load() }
	world := func(schedule nemesis.Schedule) error {
		if all.Add(1); tooMany() {
			runtime.Goexit()
		}
		err := f.world(schedule)
		if err != nil {
			broke.Add(1)
		}
		return err
	}
	s.Returns(func() { found, err = nemesis.Break(world, seed) }, story.Failure{
		Happened: "Break did not return.",
		Lesson: "Break must return after a bounded number of runs. Check the exit conditions of both the search and the " +
			"shrinking.",
		Read: "searching",
	})
	if tooMany() {
		s.Fatal(story.Failure{
			Misconception: "tries-without-end",
			Happened:      "Break ran the cluster too many times.",
			Got:           fmt.Sprintf("%d runs, of which %d failed", all.Load(), broke.Load()), Want: "a thousand attempts, and then ErrHolds",
			Lesson: "Random testing can't prove that a system is correct, so the search needs a limit.",
			Read:   "searching",
		})
	}
	return found, all.Load(), err
}

// mixedUp fails the test if found contains a zero or duplicate fault. Both are symptoms
// of deleting from a slice that is still in use.
func mixedUp(s *story.Story, found nemesis.Schedule) {
	for i, fault := range found {
		if fault == (nemesis.Fault{}) || slices.Contains(found[:i], fault) {
			s.Fatal(story.Failure{
				Misconception: "deletes-in-place",
				Happened:      "The schedule that Break returned contains an empty or duplicate fault.",
				Got:           found, Want: "faults from a schedule returned by Random",
				Lesson: "You may need a fault again after you remove it. Check whether removing it modified the original slice.",
				Read:   "shrinking",
			})
		}
	}
}

// broken runs Break, and fails the test unless the result breaks f.
func broken(s *story.Story, f failover, seed uint64) nemesis.Schedule {
	found, runs, err := search(s, f, seed)
	err = s.Did(fmt.Sprintf("Break with seed %d", seed), err)
	if len(found) > 0 {
		s.Need(err, story.Failure{
			Happened: "Break returned both a schedule and an error.",
			Lesson:   "Finding a failing schedule means that Break succeeded. Return a nil error.",
			Read:     "searching",
		})
	}
	s.Need(err, story.Failure{
		Misconception: "one-night",
		Happened:      "Some of a thousand random schedules break this failover.",
		Lesson:        "As few as one schedule in fourteen may break it, so one attempt is not enough.",
		Otherwise:     "Break must try up to a thousand different schedules, and return one for which the world reports a violation.",
		Read:          "searching",
	}.If(runs < nemesis.Tries))
	if f.world(found) == nil {
		mixedUp(s, found)
		s.Fatal(story.Failure{
			Misconception: "chance-alone",
			Happened:      "The schedule that Break returned does not break the cluster.",
			Got:           found, Want: "a schedule that breaks it",
			Lesson: "Break must return a schedule that it has seen fail. Check that you keep a removal only if the world still " +
				"breaks without that fault.",
			Read: "searching",
		})
	}
	s.Note("nemesis", "%v", found)
	return found
}

func TestBreak_FindsCommonBug(t *testing.T) {
	s := story.Begin(t, "Break finds a failover that replaces a member too early.")
	for seed := range uint64(20) {
		broken(s, hasty, seed)
	}
}

func TestBreak_FindsRareBug(t *testing.T) {
	s := story.Begin(t, "Break finds a bug that needs two precisely timed faults.")
	for seed := range uint64(10) {
		broken(s, trusting, seed)
	}
}

func TestBreak_ReturnsAtMostThreeFaults(t *testing.T) {
	s := story.Begin(t, "Break returns at most three faults.")
	for seed := range uint64(200) {
		if found := broken(s, trusting, seed); len(found) > 3 {
			s.Fatal(story.Failure{
				Misconception: "twenty-faults",
				Happened:      "The schedule breaks the cluster, but it is too long to show why.",
				Got:           fmt.Sprintf("%d faults", len(found)), Want: "at most three",
				Lesson:    "Shrink it: remove one fault at a time, and check whether the rest still breaks the cluster.",
				Otherwise: "Break must keep removing faults until the schedule needs every one that is left.",
				Read:      "shrinking",
			}.If(len(found) >= nemesis.Faults))
		}
	}
}

func TestBreak_ReturnsMinimalSchedule(t *testing.T) {
	s := story.Begin(t, "Every fault in the returned schedule is necessary.")
	for seed := range uint64(10) {
		found := broken(s, trusting, seed)
		for i, fault := range found {
			if f := trusting.world(slices.Concat(found[:i], found[i+1:])); f != nil {
				mixedUp(s, found)
				s.Fatal(story.Failure{
					Misconception: "by-halves",
					Happened:      fmt.Sprintf("The schedule still breaks the cluster without the fault %q.", nemesis.Schedule{fault}),
					Got:           found, Want: "only the necessary faults",
					Lesson: "Each unnecessary fault is a false lead for the person debugging the failure.",
					Read:   "shrinking",
				})
			}
		}
	}
}

// outnumbered is a world in which each cut cancels out a pause. It fails if there are
// more pauses than cuts.
func outnumbered(schedule nemesis.Schedule) error {
	more := 0
	for _, fault := range schedule {
		if fault.What == "pause" {
			more++
		} else {
			more--
		}
	}
	if more > 0 {
		return errors.New("more pauses than cuts")
	}
	return nil
}

func TestBreak_RechecksAfterEachRemoval(t *testing.T) {
	s := story.Begin(t, "A fault that is necessary at first may become unnecessary during shrinking.")
	s.Note("", "this world breaks if there are more pauses than cuts")
	for seed := range uint64(50) {
		found, err := nemesis.Break(outnumbered, seed)
		s.Need(err, story.Failure{
			Happened: "About one schedule in three breaks this world.",
			Lesson:   "Break must try up to a thousand different schedules, and return one that breaks the world.",
			Read:     "searching",
		})
		if len(found) != 1 {
			s.Fatal(story.Failure{
				Misconception: "once-around",
				Happened:      "This world breaks if there are more pauses than cuts, so one pause is enough.",
				Got:           found, Want: "one pause",
				Lesson: "A fault may be necessary only while another one is present. After each removal, check the remaining faults again.",
				Read:   "shrinking",
			})
		}
	}
}

func TestBreak_AcceptsCorrectFailover(t *testing.T) {
	s := story.Begin(t, "Break returns ErrHolds for a correct failover.")
	broken(s, hasty, 1)
	for seed := range uint64(5) {
		found, runs, err := search(s, right, seed)
		if !s.Is(err, nemesis.ErrHolds) {
			s.Fatal(story.Failure{
				Misconception: "breaks-the-right-one-too",
				Happened:      "This failover waits for the lease to expire, so no schedule breaks it.",
				Got:           fmt.Sprintf("%q, %v", found, err), Want: nemesis.ErrHolds,
				Lesson:    "If none of the thousand schedules fails, return ErrHolds.",
				Otherwise: "If no schedule breaks the cluster, Break must return an error that matches ErrHolds.",
				Read:      "searching",
			}.If(err == nil))
		}
		if runs < nemesis.Tries*9/10 {
			s.Fatal(story.Failure{
				Misconception: "gives-up-early",
				Happened:      "Break returned ErrHolds after too few attempts.",
				Got:           fmt.Sprintf("%d attempts", runs), Want: "a thousand",
				Lesson: "Giving up early misses bugs that appear in only one schedule out of five hundred.",
				Read:   "searching",
			})
		}
	}
}

func TestBreak_IsDeterministic(t *testing.T) {
	s := story.Begin(t, "The same seed produces the same schedule.")
	for seed := range uint64(10) {
		first, again := broken(s, hasty, seed), broken(s, hasty, seed)
		if !slices.Equal(first, again) {
			s.Fatal(story.Failure{
				Misconception: "another-one-each-time",
				Happened:      fmt.Sprintf("Break was called twice with seed %d.", seed),
				Got:           again, Want: first,
				Lesson: "To fix a rare bug, you have to be able to reproduce it.",
				Read:   "seeds",
			})
		}
	}
}

func TestBreak_VariesWithSeed(t *testing.T) {
	s := story.Begin(t, "Different seeds explore different schedules.")
	first := broken(s, trusting, 1)
	for seed := uint64(2); seed < 12; seed++ {
		if !slices.Equal(broken(s, trusting, seed), first) {
			return
		}
	}
	s.Fatal(story.Failure{
		Misconception: "one-seed-for-all",
		Happened:      "Ten seeds found the same schedule.",
		Got:           first, Want: "different schedules",
		Lesson: "A nightly search should try new schedules every night.",
		Read:   "seeds",
	})
}

// TestBreak_ReplaysFromOneLine replays the schedule in $SCHEDULE, or else the one that Break
// finds.
func TestBreak_ReplaysFromOneLine(t *testing.T) {
	s := story.Begin(t, "A schedule can be replayed from one line of text.")
	line := broken(s, trusting, 1).String()
	if theirs := os.Getenv("SCHEDULE"); theirs != "" {
		line = theirs
	}
	schedule, err := nemesis.Parse(line)
	if err != nil {
		t.Fatal(err)
	}
	err = trusting.run(schedule, func(at time.Duration, who int, what string) { s.Note(fmt.Sprint("m", who), "%v  %s", at, what) })
	outcome := "the cluster holds"
	if err != nil {
		outcome = err.Error()
	}
	s.Note("", "go tool workshop replay -schedule %q -run OneLine 1 nemesis: %s", line, outcome)
	if err == nil && os.Getenv("SCHEDULE") == "" {
		t.Errorf("schedule %s no longer breaks the cluster", line)
	}
}

// Limitation: ErrHolds doesn't prove that a failover is correct.
func TestLimitation_PassingIsNotProof(t *testing.T) {
	s := story.Begin(t, "A thousand passing schedules do not prove correctness.")
	broken(s, hasty, 1)
	late := failover{silence: 7 * time.Second, agree: lease - tick} // takes over 100ms too early, and only rarely
	missed := 0
	for seed := range uint64(10) {
		if _, _, err := search(s, late, seed); errors.Is(err, nemesis.ErrHolds) {
			missed++
		}
	}
	s.Note("nemesis", "%d of 10 seeds miss a failover that is 100ms too early, at a thousand attempts each", missed)
}
