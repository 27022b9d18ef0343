package suite

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/internal/verdict"
)

// Result is the outcome of running one exercise's tests.
type Result struct {
	Exercise *course.Exercise
	Ended    Outcome
	Tests    []*Test       // in the order they started
	Price    *Price        // nil unless cost metrics exist and were requested
	Build    []string      // compiler output, if the build failed
	Output   []string      // output of the test binary outside any test
	Elapsed  time.Duration // running time of the test binary
	Cached   bool          // the result came from the go test cache
	Partial  bool          // only the tests that match a pattern were run; [Run] leaves it to the caller

	Lab       *scratch.Run // instead of Tests, if the exercise's lab judges it and has run
	noVerdict error        // why the lab could not run although the build succeeded, or the error of [Result.Discard]

	StandIns []*course.Exercise // the parts for which the reference solution stood in
	Unsolved []*course.Exercise // the required parts that have not passed; [Run] leaves it to the caller

	RaceSkipReason string // why passing code was not checked for data races, or ""; [Run] leaves it to the caller
}

// Test is the result of one test function, including its subtests.
type Test struct {
	Name             string
	Ended            Outcome // Unfinished if the test binary crashed first
	Output           []string
	Steps            []string       // its last steps, if Options.Steps was set
	Seed             uint64         // the last seed that it started; 0 if it has none
	Report           verdict.Report // of its first failure; zero if it has none
	ReportSteps      []string       // the steps that Report refers to
	Misconception    string         // the misconception named by its failure, or ""
	Lesson           bool           // its failure report has a lesson, rather than only evidence
	Awaits           string         // the exercise whose stub made it fail, or ""
	Trace            string         // digest of its trace
	TraceFile        string         // page that shows its trace, preferably of a failure, or ""
	Nondeterministic bool           // the digest differed between runs
	Elapsed          time.Duration

	subtestFailed bool     // TraceFile is final
	unjudged      string   // why the test has no verdict, in which case it counts as skipped
	unlogged      []string // the lines of Output that are not the test's own
	printing      bool     // the latest line was added to unlogged
	reports       int      // how many reports it has begun
	runStarts     []int    // for each seed or subtest that it has started, the length of unlogged then
	failedRun     int      // the length of runStarts at its first report

	part      *Part         // the one that the test is printing, or nil
	announced map[int]*Part // the part of each line of a report, by its index in Output; the parts have no Lines
}

// Outcome is the result of a test or of an entire exercise.
type Outcome string

// The possible outcomes.
const (
	Passed     Outcome = "pass"
	Failed     Outcome = "fail"
	Skipped    Outcome = "skip"
	Broken     Outcome = "build" // the exercise does not compile
	Unfinished Outcome = "unfinished"
)

// Solved reports whether exactly the tests in the manifest ran, none of them failed, and no required part is unsolved.
// Skipped tests are allowed, because a lab skips the tests of optional exercises.
func (r *Result) Solved() bool {
	if r.Ended != Passed || len(r.Missing()) > 0 || len(r.Extra()) > 0 || len(r.Unsolved) > 0 {
		return false
	}
	return !slices.ContainsFunc(r.Tests, func(t *Test) bool { return t.Ended != Passed && t.Ended != Skipped })
}

// Selected returns the tests in the manifest that were to run.
func (r *Result) Selected() []string {
	return slices.DeleteFunc(slices.Clone(r.Exercise.Tests), func(name string) bool { return r.Partial && r.Test(name) == nil })
}

// Missing returns the tests in the manifest that did not run.
func (r *Result) Missing() []string {
	return slices.DeleteFunc(slices.Clone(r.Exercise.Tests), func(name string) bool { return r.Test(name) != nil })
}

// Extra returns the tests that ran but are not in the manifest.
func (r *Result) Extra() []string {
	var extra []string
	for _, t := range r.Tests {
		if !slices.Contains(r.Exercise.Tests, t.Name) {
			extra = append(extra, t.Name)
		}
	}
	return extra
}

// Test returns the named test, or nil if it did not run.
func (r *Result) Test(name string) *Test {
	i := slices.IndexFunc(r.Tests, func(t *Test) bool { return t.Name == name })
	if i < 0 {
		return nil
	}
	return r.Tests[i]
}

// First returns the first test in manifest order that failed or did not finish, or nil.
func (r *Result) First() *Test {
	for _, name := range r.Exercise.Tests {
		if t := r.Test(name); t != nil && t.Ended != Passed && t.Ended != Skipped {
			return t
		}
	}
	return nil
}

// Last returns the most recently started test that failed or did not finish, or nil. If
// the binary crashed, this is the test that was running.
func (r *Result) Last() *Test {
	for _, t := range slices.Backward(r.Tests) {
		if t.Ended != Passed && t.Ended != Skipped {
			return t
		}
	}
	return nil
}

// Count returns the number of tests in the manifest that passed. A learner's own tests don't count.
func (r *Result) Count() (passed int) {
	for _, t := range r.Tests {
		if t.Ended == Passed && slices.Contains(r.Exercise.Tests, t.Name) {
			passed++
		}
	}
	return passed
}
