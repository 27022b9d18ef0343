package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// A Verdict is what a run of an exercise's tests means for the learner.
type Verdict struct {
	*suite.Result
	History

	Kind          Kind
	Base          string                       // the title of the other exercise, if Kind is BuildsOnUnsolved or AwaitsStub
	Crash         *diagnose.Diagnosis          // why the tests could not run to completion, or nil
	Failure       *suite.Test                  // the test that best explains the failures, or nil
	Misconception *misconception.Misconception // that matches the failures, or nil
	Traced        *suite.Test                  // the test whose trace to show, or nil

	// Recording and saving the run adds these.
	Causes  []string    // mistakes that were found in the learner's source
	Earlier *suite.Test // a failure, with the same code, of a test that has now passed
	Changes []string    // why an update has changed the failing tests since the exercise passed
	IsSaved bool        // it replaces the saved verdict, so no later run will repeat its news
	IsEarly bool        // it is a pass that has yet to be checked for data races

	course        *course.Course
	round         roundStatus
	stoppedAtStub bool  // every test did, so there is nothing to list or to replay
	matchError    error // why the exercise's misconceptions could not be read
}

// History is what was known about an exercise before a run. The zero value suits a run that is not recorded.
type History struct {
	Modified  string // a warning that the tests were modified, or ""; a pass then doesn't count
	Untouched bool   // the learner has not started the exercise
	Standing  learner.Standing
}

// A Kind classifies a [Verdict].
type Kind int

// The kinds of verdict. A run has the first that applies.
const (
	Passed           Kind = iota + 1
	BuildsOnUnsolved      // it runs code that has not passed its own tests, which explain a failure better
	Crashed               // the tests could not be built, or could not run to completion
	SelectedPassed        // the tests that a pattern selects pass
	AwaitsStub            // the first failure is due to the stub of another exercise
	NotStarted
	Failed
)

// Of decides what r means.
func Of(c *course.Course, r *suite.Result, h History) *Verdict {
	v := &Verdict{Result: r, History: h, course: c, Crash: diagnose.Of(r), Failure: misconception.Evidence(r)}
	v.Misconception, v.matchError = misconception.Match(r)
	v.Traced = tracedTest(r, v.Failure)
	v.stoppedAtStub = stoppedAtStub(r)
	v.round = roundStatusOf(v)

	e, first := r.Exercise, r.First()
	awaitsAnother := first != nil && first.Awaits != "" && first.Awaits != e.ID && !e.IsStage()
	switch {
	case r.Solved():
		v.Kind = Passed
	case len(r.Unsolved) > 0:
		v.Kind, v.Base = BuildsOnUnsolved, r.Unsolved[0].Title
	case v.Crash != nil:
		v.Kind = Crashed
	case r.Partial && r.Ended == suite.Passed:
		v.Kind = SelectedPassed
	case awaitsAnother:
		v.Kind, v.Base = AwaitsStub, c.TitleOf(first.Awaits)
	case h.Untouched && e.HasCode() && r.Count() == 0:
		v.Kind = NotStarted
	default:
		v.Kind = Failed
	}
	return v
}

// stoppedAtStub reports whether every test of the course that ran has failed on the stub of r's exercise.
func stoppedAtStub(r *suite.Result) bool {
	return len(r.Tests) > 0 && !slices.ContainsFunc(r.Tests, func(t *suite.Test) bool {
		return slices.Contains(r.Exercise.Tests, t.Name) && t.Ended != suite.Skipped && t.Awaits != r.Exercise.ID
	})
}

// Counts reports whether v is a pass of unmodified tests.
func (v *Verdict) Counts() bool { return v.Kind == Passed && v.Modified == "" }

// Summary describes v in a few words.
func (v *Verdict) Summary() string {
	switch {
	case v.Modified != "":
		return "the tests were modified"
	case v.Kind == Passed:
		return v.passSummary()
	case v.Kind == BuildsOnUnsolved:
		return "builds on " + v.Base
	case v.Kind == Crashed:
		return v.Crash.Kind.Title()
	}
	return v.Score()
}

// Score counts the tests that pass, as in "round 2 of 6, 3 of 9 tests pass".
func (v *Verdict) Score() string {
	switch {
	case v.Lab != nil:
		return stagesSummary(v.Result)
	case v.Partial:
		return fmt.Sprintf("%d of %d selected tests pass", v.Count(), len(v.Selected()))
	}
	return fmt.Sprintf("%s%d of %d tests pass", v.round.prefix(), v.Count(), len(v.Exercise.Tests))
}

// skipsOptionalRound reports whether a test of an optional round has been skipped, because the learner has not begun it.
func (v *Verdict) skipsOptionalRound() bool {
	return slices.ContainsFunc(v.Tests, func(t *suite.Test) bool {
		return t.Ended == suite.Skipped && strings.HasPrefix(t.Name, "TestOptional_")
	})
}

// passSummary counts the tests of a solved exercise.
func (v *Verdict) passSummary() string {
	if v.Lab != nil {
		return stagesSummary(v.Result)
	}
	skipped := 0
	for _, t := range v.Tests {
		if t.Ended == suite.Skipped {
			skipped++
		}
	}
	if skipped == 0 {
		return fmt.Sprintf("all %d tests pass", len(v.Tests))
	}
	return fmt.Sprintf("all %d required tests pass, %d skipped", len(v.Tests)-skipped, skipped)
}
