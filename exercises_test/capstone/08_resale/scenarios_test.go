package resale_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	resale "github.com/protocluster/workshop/chapters/capstone/08_resale"
	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/exercises_test/capstone/08_resale/planted"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/judge"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

var correct = []planted.Service{planted.Prompt, planted.Leisurely}

func TestMain(m *testing.M) {
	var subjects []judge.Subject
	for _, s := range correct {
		subjects = append(subjects, judge.Subject{Name: string(s), Test: func(t *testing.T) {
			t.Setenv("TESTKIT_REPLAY", "")
			exploreAll(t, stage.Extension{Kinds: s.Kinds, Messages: s.Messages}, func(scenario *testkit.Scenario) {
				scenario.Runs = market.MaxRuns
				if s == planted.Prompt {
					scenario.Options = append(scenario.Options, testkit.WithConfig(answerLate))
				}
			})
		}})
	}
	for _, b := range planted.Bugs() {
		subjects = append(subjects, buggy(b, ""))
	}
	for _, b := range planted.OptionalBugs() {
		subjects = append(subjects, buggy(b, noFaults))
	}
	judge.Main(m, subjects)
}

// buggy returns the subject that runs the learner's scenarios on b under one schedule, or under all if it is "".
func buggy(b planted.Bug, schedule string) judge.Subject {
	return judge.Subject{Name: string(b.Service), Does: b.Does, Test: func(t *testing.T) {
		t.Setenv("TESTKIT_REPLAY", schedule)
		t.Setenv("TESTKIT_TRACES", "off")
		exploreAll(t, stage.Extension{Kinds: b.Service.Kinds, Messages: b.Service.Messages}, func(s *testkit.Scenario) {
			s.Run, s.Check = onError(s.Run, exit), onError(s.Check, exit)
		})
	}}
}

// answerLate delays the answer to Buy until a fast card has been charged, which the rules allow. A scenario that
// expects the purchase to be pending then fails in every run, instead of only under a well-timed fault.
func answerLate(_ int, c *cluster.Config) *cluster.Config {
	cluster.WithOutgoingFilters(func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			reply, err := next(ctx, call)
			if _, buying := call.Message.(*market.BuyRequest); buying && err == nil {
				<-time.After(2 * cardLatency)
			}
			return reply, err
		}
	})(c)
	return c
}

// exploreAll explores a service with each of the learner's scenarios, until one fails.
func exploreAll(t *testing.T, service stage.Extension, adjust func(*testkit.Scenario)) {
	t.Helper()
	for i := range resale.Scenarios() {
		s := search(service, func() market.Scenario { return resale.Scenarios()[i] })
		adjust(&s)
		if !t.Run(fmt.Sprint("scenario_", i+1), func(t *testing.T) { testkit.Explore(t, s) }) {
			t.Logf("%s%d, %q.", culprit, i+1, s.Claim)
			return
		}
	}
}

// culprit starts the line that names a scenario that failed.
const culprit = "That was your scenario "

// caught is printed when a scenario returns an error on a planted bug. No other failure counts.
const caught = "=== CAUGHT"

// exit ends the process at the first error, which saves the time that Explore would take to shrink it.
func exit(error) {
	fmt.Println(caught)
	os.Exit(1)
}

// needScenarios ends the test unless the learner's scenarios are complete.
func needScenarios(s *story.Story) {
	all := resale.Scenarios()
	switch {
	case len(all) == 0:
		unwritten(s, "Scenarios")
	case len(all) > market.MaxScenarios:
		s.Fatal(story.Failure{Happened: "There are too many scenarios.", Got: len(all), Want: fmt.Sprint("at most ", market.MaxScenarios), Read: "your-test"})
	case slices.ContainsFunc(all, func(s market.Scenario) bool { return s.Claim == "" || s.Run == nil || s.Check == nil }):
		s.Fatal(story.Failure{Happened: "Every scenario needs a Claim, a Run and a Check.", Read: "your-test"})
	}
}

// needAccepted ends the test unless the learner's scenarios pass on the correct services.
func needAccepted(t *testing.T, s *story.Story) {
	t.Helper()
	if testing.Short() {
		t.Skip("With -short, your scenarios run only on your own service.")
	}
	needScenarios(s)
	for _, service := range correct {
		o := judge.Try(t, string(service))
		s.Note("", "your scenarios %s on the correct service %q", o.Ending, service)
		if o.Ending == judge.Passed {
			continue
		}
		f := story.Failure{Happened: fmt.Sprintf("Your scenarios don't pass on a correct service (%s).", service), Read: "your-test"}
		switch {
		case o.Mentions("and is limited to"):
			f.Happened = fmt.Sprintf("Explore needs more than %d runs for one of your scenarios.", market.MaxRuns)
			f.Lesson = "Every request in Run adds about a dozen runs. Split the scenario, and leave the reading to Check."
			o.Said = slices.DeleteFunc(slices.Clone(o.Said), func(line string) bool { return !strings.Contains(line, culprit) })
		case o.Ending == judge.Failed && o.Mentions("the scenario failed") && !o.Mentions(" panicked: "):
			f.Misconception = "what-happens-is-promised"
			f.Lesson = "This service keeps every rule, so the error above demands something more. Which rule promises what your scenario expected?"
		}
		if o.Ending == judge.Failed || o.Ending == judge.Raced {
			// The replay command would name a test that exists only in the judge's subprocess.
			fmt.Fprintln(t.Output(), strings.Join(slices.DeleteFunc(slices.Clone(o.Said), func(line string) bool {
				return strings.Contains(line, "TESTKIT_REPLAY") || strings.HasPrefix(line, "To replay it")
			}), "\n")+"\n")
		} else {
			f.Got, f.Want = o, judge.Passed
		}
		s.Fatal(f)
	}
}

func TestScenarios_PassOnCorrectServices(t *testing.T) {
	slow(t)
	needAccepted(t, story.Begin(t, "Your scenarios demand no more than the rules."))
}

func TestScenarios_CatchPlantedBugs(t *testing.T) {
	slow(t)
	s := story.Begin(t, "Your scenarios catch every planted bug.")
	needAccepted(t, s) // otherwise a scenario that always fails would catch them all
	bugs := planted.Bugs()
	var missed []planted.Bug
	for i, b := range bugs {
		switch o := judge.Try(t, string(b.Service)); {
		case o.Mentions(caught):
			s.Note("", "bug %d, caught: it %s", i+1, b.Does)
		case o.Ending == judge.Passed:
			s.Note("", "bug %d, MISSED: it breaks the rule %q", i+1, b.Rule)
			missed = append(missed, b)
		default:
			s.Fatal(story.Failure{Happened: fmt.Sprintf("On bug %d, your scenarios ended without returning an error.", i+1), Got: o, Want: "an error",
				Lesson: "A panic or a hang doesn't count. A buggy service may give any answer.", Read: "your-test"})
		}
	}
	if len(missed) == 0 {
		return
	}
	f := story.Failure{Happened: fmt.Sprintf("They caught %d of %d.", len(bugs)-len(missed), len(bugs)), Read: "the-rules",
		Lesson: fmt.Sprintf("Bug %d breaks the rule %q. %s", slices.Index(bugs, missed[0])+1, missed[0].Rule, missed[0].Nudge)}
	if !slices.ContainsFunc(bugs, func(b planted.Bug) bool { return b.Rule == "Payment" && !slices.Contains(missed, b) }) {
		f.Misconception = "no-error-means-correct"
	}
	s.Fatal(f)
}

// A missed bug skips this test, because a failure would keep the stage from passing.
func TestScenarios_CatchOptionalBugs(t *testing.T) {
	slow(t)
	needAccepted(t, story.Begin(t, "Your scenarios catch the optional bugs too."))
	missed := 0
	for i, b := range planted.OptionalBugs() {
		if judge.Try(t, string(b.Service)).Mentions(caught) {
			fmt.Fprintf(t.Output(), "optional bug %d, caught: it %s\n", i+1, b.Does)
			continue
		}
		fmt.Fprintf(t.Output(), "optional bug %d, MISSED: it breaks the rule %q.\n  %s\n", i+1, b.Rule, b.Nudge)
		missed++
	}
	if missed > 0 {
		t.Skipf("Your scenarios missed %d of the optional bugs.", missed)
	}
}

func TestScenarios_PassOnYourService(t *testing.T) {
	slow(t)
	const claim = "Your scenarios pass on your own resale service."
	s := story.Begin(t, claim)
	needScenarios(s)
	rehearse(t, claim)
	shortenSearch(t)
	if exploreAll(t, yours, func(*testkit.Scenario) {}); t.Failed() {
		s.Fatal(story.Failure{Happened: "The report above shows how one of them failed.", Read: "your-test"})
	}
}
