package story

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// childVariable is set when the test binary runs itself as a subprocess to capture a
// failure's output.
const childVariable = "STORY_TEST_CHILD"

func TestChild_Failing(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		return
	}
	Seeds(t, 3, "One activation at a time.", func(t *testing.T, s *Story, r *rand.Rand) {
		s.Note("n1", "activates user/%d", r.IntN(1000))
		<-time.After(20500 * time.Millisecond)
		s.Note("n2", "killed")
		s.Note("n1", "activates 123")
		if s.seed == 2 {
			s.Fatal(Failure{
				Misconception: "timeout-is-death", Happened: "user/123 was active on two members at the same time.",
				Got: "21.013s", Want: "no activation before 30.500s",
				Lesson: "A killed member may only be paused.", Read: "leases",
			})
		}
	})
}

// child runs the named test in a subprocess and returns its output.
func child(t *testing.T, name string, env ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+name+"$")
	cmd.Env = append(append(os.Environ(), childVariable+"=1", "TESTKIT_TRACES=off"), env...)
	out, _ := cmd.CombinedOutput()
	return string(out)
}

func TestSeeds_FailurePrintsReport(t *testing.T) {
	got := child(t, "TestChild_Failing")
	for _, want := range []string{
		"=== ATTR  TestChild_Failing misconception timeout-is-death\n",
		"    One activation at a time.\n    user/123 was active on two members at the same time.\n    \n    got:  21.013s\n    want: no activation before 30.500s\n",
		"      time     n1",
		"      20.500s  activates 123",
		"    A killed member may only be paused.\n",
		"    replay:  go tool workshop replay -run TestChild_Failing 2 internal.story\n",
		"README.md#leases\n",
		"--- FAIL: TestChild_Failing",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("output does not contain %q:\n%s", want, got)
		}
	}
	if again := child(t, "TestChild_Failing", "WORKSHOP_SEED=2"); reportLines(again) != reportLines(got) {
		t.Errorf("the same seed printed\n%s\nand then\n%s", reportLines(got), reportLines(again))
	}
	if again := child(t, "TestChild_Failing", "WORKSHOP_SEED=3", "WORKSHOP_TRACE=1"); !strings.Contains(again, "--- PASS") || !strings.Contains(again, "seed 3") {
		t.Errorf("output of seed 3 with tracing:\n%s", again)
	}
	if again := child(t, "TestChild_Failing", "WORKSHOP_FIRST=3", "WORKSHOP_SEEDS=2", "WORKSHOP_TRACE=1"); strings.Contains(again, "seed 2\n") || !strings.Contains(again, "seed 4\n") {
		t.Errorf("output of two seeds starting at 3:\n%s", again)
	}
	if again := child(t, "TestChild_Failing", "WORKSHOP_SEED=x"); !strings.Contains(again, `WORKSHOP_SEED="x" is not a positive integer`) {
		t.Errorf("output for an invalid seed:\n%s", again)
	}
}

func TestChild_Wordy(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		return
	}
	Bubble(t, strings.Repeat("A claim of some words. ", 9), func(_ *testing.T, s *Story) {
		s.Note("n1", "counts")
		if os.Getenv(traceVariable) == "" {
			panic("by zero")
		}
	})
}

func TestStory_ClaimsFitTheTerminal(t *testing.T) {
	for what, trace := range map[string]string{"a trace": "1", "a panic": ""} {
		got := child(t, "TestChild_Wordy", widthVariable+"=60", traceVariable+"="+trace)
		if !strings.Contains(got, "A claim") || !strings.Contains(got, "counts") {
			t.Errorf("output for %s:\n%s", what, got)
		}
		for line := range strings.Lines(got) {
			if strings.Contains(line, "claim") && utf8.RuneCountInString(line) > 60 {
				t.Errorf("output for %s has a line wider than 60 columns: %s", what, line)
			}
		}
	}
}

func TestChild_Timeless(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		return
	}
	s := Begin(t, "Nothing takes time.")
	s.Note("n1", "counts")
	if os.Getenv(childVariable) == "red" {
		s.Fatal(Failure{Happened: "It did not count."})
	}
}

func TestBegin_TracesPassingTest(t *testing.T) {
	traced := child(t, "TestChild_Timeless", traceVariable+"=1")
	if !strings.Contains(traced, "    Nothing takes time.\n") || !strings.Contains(traced, "counts") {
		t.Errorf("output with tracing:\n%s", traced)
	}
	if got := child(t, "TestChild_Timeless"); strings.Contains(got, "counts") {
		t.Errorf("trace was printed without tracing enabled:\n%s", got)
	}
	if got := child(t, "TestChild_Timeless", traceVariable+"=1", childVariable+"=red"); strings.Count(got, "Nothing takes time.") != 1 {
		t.Errorf("want the failure reported exactly once:\n%s", got)
	}
}

// reportLines returns the deterministic part of a test's output.
func reportLines(output string) string {
	var lines []string
	for line := range strings.Lines(output) {
		if strings.HasPrefix(line, "    ") {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "")
}

func TestSeeds_TraceDependsOnlyOnSeed(t *testing.T) {
	trace := func(seed uint64, shuffled bool) (digest string) {
		synctest.Test(t, func(t *testing.T) {
			s := &Story{t: t, seed: seed, timed: true, begin: time.Now()}
			r := rand.New(rand.NewPCG(seed, 1))
			notes := []string{fmt.Sprint(r.Uint64()), "b", "c"}
			if shuffled {
				notes[0], notes[2] = notes[2], notes[0]
			}
			for _, n := range notes {
				s.Note("n1", "%s", n)
			}
			digest = s.digest()
		})
		return digest
	}
	if trace(1, false) != trace(1, true) {
		t.Error("the digest depends on the order of simultaneous events")
	}
	if trace(1, false) == trace(2, false) {
		t.Error("two seeds produced the same digest")
	}
}

func TestReport_HasAtMost25Lines(t *testing.T) {
	s := &Story{t: t, place: placeOf("/w/exercises_test/chapter4/06_failover"), claim: strings.Repeat("A claim. ", 30), timed: true, begin: time.Now()}
	for i := range 100 {
		s.Note(fmt.Sprint("n", i%3), "does something %d that is rather long to tell", i)
	}
	f := Failure{Happened: strings.Repeat("It happened. ", 20), Got: "a\nb", Want: 2, Lesson: strings.Repeat("Think. ", 40)}
	report := s.report(f, "trace.html").String()
	if lines := strings.Count(report, "\n"); lines > 25 {
		t.Errorf("report has %d lines, want at most 25:\n%s", lines, report)
	}
	for _, want := range []string{"got:  a; b\n", "want: 2\n", "does something 99", " earlier", "replay -run TestReport_HasAtMost25Lines 1 4.6\n", "read:    chapters/chapter4/06_failover/README.md\nhint:    go tool workshop hint 4.6\n"} {
		if !strings.Contains(report, want) {
			t.Errorf("report does not contain %q:\n%s", want, report)
		}
	}
	for i := range 10 {
		s.Note(fmt.Sprint("many", i), "x")
	}
	if report := s.report(f, "trace.html").String(); strings.Count(report, "\n") > 25 || !strings.Contains(report, "many9: x") {
		t.Errorf("report with many members:\n%s", report)
	}
}

func TestReport_IsNotTruncated(t *testing.T) {
	for _, columns := range []string{"", "200", "60"} {
		t.Setenv(widthVariable, columns)
		s := &Story{t: t, place: placeOf("/w/exercises_test/chapter4/02_members"), claim: "A claim of some words that are wider than a narrow terminal.", timed: true, begin: time.Now()}
		for i := range 3 {
			s.Note(fmt.Sprint("m", i), "hears that n1 is up, then that it is leaving, then that n%d is down, and tells all who watch", i)
		}
		report := s.report(Failure{Happened: "It happened.", Got: strings.Repeat("n1 up at a, ", 7) + "the end", Want: 2}, "").String()
		if strings.Contains(report, "…") || !strings.Contains(report, "the end") || strings.Count(report, "watch\n") == 0 {
			t.Errorf("report was truncated at %q columns:\n%s", columns, report)
		}
		for line := range strings.Lines(report) {
			if wide := columns == "60" && utf8.RuneCountInString(line) > 55; wide && !strings.HasPrefix(line, "re") && !strings.HasPrefix(line, "hint") {
				t.Errorf("line is wider than 60 columns: %s", line)
			}
		}
	}
}

func TestReport_StepsWithoutTime(t *testing.T) {
	s := &Story{t: t, place: placeOf("/w/exercises_test/chapter4/01_kinds"), claim: "A claim.", begin: time.Now()}
	_ = s.Did(`Register("user")`, nil)
	_ = s.Did(`Register("")`, errors.New("no name"))
	if report := s.report(Failure{Happened: "It."}, "").String(); !strings.Contains(report, "  1  Register(\"user\")\n  2  Register(\"\"): no name\n") {
		t.Errorf("report does not list the steps:\n%s", report)
	}
}

func TestNeed_DistinguishesStubFromError(t *testing.T) {
	if os.Getenv(childVariable) != "" {
		s := Begin(t, "A claim.")
		f := Failure{Misconception: "wrong", Happened: "It was refused."}
		if stub := os.Getenv("STUB"); stub != "" {
			s.Need(todo.Error(stub), f)
		}
		s.Need(nil, f)
		s.Need(errors.New("because"), f)
		return
	}
	if got := child(t, t.Name(), "STUB=internal.story"); !strings.Contains(got, "Not implemented yet. Write your solution in chapters/") || strings.Contains(got, "misconception") {
		t.Errorf("report for a stub:\n%s", got)
	}
	if got := child(t, t.Name(), "STUB=4.3"); !strings.Contains(got, "This test needs exercise 4.3, which is not implemented yet.") || !strings.Contains(got, "go tool workshop test 4.3") || strings.Contains(got, "hint:") {
		t.Errorf("report for another exercise's stub:\n%s", got)
	}
	if got := child(t, t.Name()); !strings.Contains(got, "misconception wrong\n") || !strings.Contains(got, "got:  because\n    want: no error\n") {
		t.Errorf("report for an error:\n%s", got)
	}
}

func TestPanicked_ReportsLocation(t *testing.T) {
	stack := "panic({0x1, 0x2})\n\truntime/panic.go:860 +0x13a\n" +
		"counter.(*Bank).Receive(0x1)\n\t/home/x/chapters/chapter1/02_counter/counter.go:39 +0x13d\n"
	failed := &actor.PanicError{Value: "assignment to entry in nil map", Stack: stack}
	// Ask returns the last form
	for _, err := range []error{failed, fmt.Errorf("ask: %w", failed), &actor.ReplyError{Err: failed}} {
		if got, want := panicked(err), "Your code panicked at counter.go:39: assignment to entry in nil map."; got != want {
			t.Errorf("panicked(%T) = %q, want %q", err, got, want)
		}
	}
	if got := panicked(errors.New("because")); got != "" {
		t.Errorf("panicked(ordinary error) = %q, want none", got)
	}
}

func TestPlaceOf(t *testing.T) {
	got := placeOf("/home/x/exercises_test/chapter4/10_state")
	want := place{exercise: "4.10", chapter: "chapters/chapter4/10_state"}
	if got != want {
		t.Errorf("placeOf = %+v, want %+v", got, want)
	}
}
