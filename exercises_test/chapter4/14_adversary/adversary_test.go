package adversary_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	adversary "github.com/protocluster/workshop/chapters/chapter4/14_adversary"
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/exercises_test/internal/takeover"
)

// Start reading here. In design 1, n1 serves until it is told to stop. The later designs are tested in the same way.
func TestDesign1_Breaks(t *testing.T) {
	story.Bubble(t, "In design 1, Break1 makes both members serve at once.", func(_ *testing.T, s *story.Story) {
		faults := round1.schedule(s)     // calls your Break1
		run := simulate(design1, faults) // runs n1, n2 and the registry with those faults
		run.Tell(s)                      // records the trace

		if !run.Broken() { // n1 and n2 never served at the same time
			s.Verdict("Attack fails")
			s.Fatal(round1.explain(run))
		}
		s.Verdict("Design broken")
	})
}

// A round is one of the learner's schedules, with the design that it must break and the one that it must not.
type round struct {
	function       string
	faults         func() []adversary.Fault
	target, repair design
	held           story.Failure // the lesson if the target's own rule kept n1 from serving
}

var (
	round1 = round{"Break1", adversary.Break1, design1, design2, story.Failure{}}
	round2 = round{"Break2", adversary.Break2, design2, design3, story.Failure{Misconception: "the-count-is-a-clock",
		Lesson: "n1 counted to three in time. Look for what the design's argument takes for granted."}}
	round3 = round{"Break3", adversary.Break3, design3, design4, story.Failure{Misconception: "the-last-ok-comes-first",
		Lesson: "n1's three seconds were over. To serve alongside n2, it needs a later deadline."}}
	round4 = round{"Break4", adversary.Break4, design4, lease, story.Failure{Misconception: "the-latest-is-recent",
		Lesson: "n1's three seconds were over. Only the answer to its latest heartbeat gives it a later deadline."}}
)

// schedule returns the learner's schedule, or ends the test if it is missing or invalid.
func (r round) schedule(s *story.Story) takeover.Schedule {
	faults := r.faults()
	if len(faults) == 0 {
		s.Need(s.Did(r.function, todo.Error("4.14")), story.Failure{Read: "the-designs"})
	}
	for i, f := range faults {
		if err := takeover.Validate(f); err != nil {
			s.Fatal(story.Failure{Happened: fmt.Sprintf("Fault %d of %s is invalid: %v.", i+1, r.function, err), Read: "your-faults"})
		}
	}
	return faults
}

func (r round) breaks(t *testing.T) {
	t.Helper()
	claim := fmt.Sprintf("In %s, %s makes both members serve at once.", r.target.name, r.function)
	story.Bubble(t, claim, func(_ *testing.T, s *story.Story) {
		w := simulate(r.target, r.schedule(s))
		w.Tell(s)
		if !w.Broken() {
			s.Verdict("Attack fails")
			s.Fatal(r.explain(w))
		}
		s.Verdict("Design broken")
	})
}

// explain reports what kept the members from serving at once.
func (r round) explain(w *takeover.Run) story.Failure {
	switch {
	case !w.Replaced:
		return story.Failure{Misconception: "any-silence-is-a-failure", Happened: "The registry never gave up on n1, so n2 never served.",
			Got: fmt.Sprintf("it noticed at most %v without a heartbeat", w.Silence), Want: takeover.Timeout,
			Lesson: "Two members can serve only after a failover, so cause one first.", Read: "the-cluster"}
	case !w.Started:
		return story.Failure{Happened: "The registry gave up on n1, but n2 never handled start.",
			Lesson: fmt.Sprintf("The registry sends start only once, and the run ends at %v.", takeover.Length), Read: "the-cluster"}
	}
	was := func(s takeover.Status) bool {
		return slices.ContainsFunc(w.Alongside, func(p takeover.Phase) bool { return p.Status == s })
	}
	var f story.Failure
	switch {
	case was(r.target.lapse):
		f = r.held
		f.Read = "the-designs"
	case was(takeover.Dismissed):
		f = story.Failure{Misconception: "silence-is-enough", Lesson: "In every design, n1 never serves again once it has handled stop.", Read: "the-cluster"}
	default:
		f = story.Failure{Lesson: fmt.Sprintf("A member doesn't serve while it is paused, and the run ends at %v.", takeover.Length), Read: "your-faults"}
	}
	phases := make([]string, len(w.Alongside))
	for i, p := range w.Alongside {
		phases[i] = fmt.Sprintf("at %v: %s", p.From, p.Status)
	}
	f.Happened = fmt.Sprintf("n2 took over at %v, but n1 never served alongside it.", w.Alongside[0].From)
	f.Got, f.Want = "n1 "+strings.Join(phases, "; "), "n1 serving"
	return f
}

func (r round) isRepaired(t *testing.T) {
	t.Helper()
	story.Bubble(t, fmt.Sprintf("%s must not break %s.", r.function, r.repair.name), func(_ *testing.T, s *story.Story) {
		w := simulate(r.repair, r.schedule(s))
		w.Tell(s)
		if w.Broken() {
			s.Fatal(story.Failure{Misconception: "one-schedule-fits-all", Read: "the-designs",
				Happened: fmt.Sprintf("In %s, both members served at %v.", r.repair.name, w.Overlap),
				Lesson:   fmt.Sprintf("You have found a later flaw, so keep this schedule. %s needs the flaw that %s repairs.", r.function, r.repair.name)})
		}
	})
}

func TestDesign2_Repairs1(t *testing.T) { round1.isRepaired(t) }
func TestDesign2_Breaks(t *testing.T)   { round2.breaks(t) }
func TestDesign3_Repairs2(t *testing.T) { round2.isRepaired(t) }
func TestDesign3_Breaks(t *testing.T)   { round3.breaks(t) }
func TestDesign4_Repairs3(t *testing.T) { round3.isRepaired(t) }
func TestDesign4_Breaks(t *testing.T)   { round4.breaks(t) }
func TestLease_Repairs4(t *testing.T)   { round4.isRepaired(t) }

func TestLease_SurvivesRandomSchedules(t *testing.T) {
	const schedules = 300
	s := story.Begin(t, "Random schedules break every design but the lease.")
	round4.schedule(s)
	for _, d := range []design{design1, design2, design3, design4, lease} {
		r, broken := rand.New(rand.NewPCG(1, 1)), 0
		for range schedules {
			if simulate(d, takeover.RandomSchedule(r)).Broken() {
				broken++
			}
		}
		s.Note("", "%d of %d schedules break %s", broken, schedules, d.name)
		if safe := d.name == lease.name; safe != (broken == 0) {
			s.Fatal(story.Failure{Happened: "The simulation is wrong about " + d.name + ". This test depends only on the provided code, which includes fault.go."})
		}
	}
}

func TestLimitation_LeaseLeavesGap(t *testing.T) {
	story.Bubble(t, "With a lease, there is a time in which no member serves.", func(_ *testing.T, s *story.Story) {
		round1.schedule(s)
		w := simulate(lease, takeover.Schedule{adversary.Partition(adversary.N1, adversary.Registry).During(1.5, 6.5)})
		w.Tell(s)
		s.Note("", "no member served %s for %v, although both were running", takeover.Identity, w.Unserved)
		if w.Unserved < takeover.Timeout-term {
			s.Fatal(story.Failure{Happened: "The gap is shorter than the design's margin.", Got: w.Unserved, Want: takeover.Timeout - term, Read: "what-this-does-not-guarantee"})
		}
	})
}
