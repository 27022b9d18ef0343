package main

import (
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// recordPass notes that the code with the given fingerprint passes the current tests of e.
func recordPass(record *progress.Record, e *course.Exercise, fingerprint string, raceUnchecked bool) {
	record.Recent = !record.PassedInEarlierCourse()
	record.Passed, record.RaceUnchecked = fingerprint, raceUnchecked
	record.Revision, record.Failing, record.Failed = 1+len(e.Changes), nil, ""
}

// recordFailure notes which tests of an exercise fail, if it has passed before. A stage is no
// longer done.
func recordFailure(record *progress.Record, r *suite.Result) {
	record.Inputs = ""
	if record.Passed != "" {
		record.Revision = max(record.Revision, 1) // earlier releases recorded none
	}
	if failed := failures(r); record.Revision > 0 && len(failed) > 0 {
		record.Failing = failed
	}
	if r.Exercise.IsStage() {
		record.Passed = ""
	}
}

// failures returns the names of the tests that have failed, or that of a lab's first failed scenario.
func failures(r *suite.Result) []string {
	if r.Lab != nil && hasFailure(r) {
		return []string{r.Lab.Featured().Scenario.Name}
	}
	return misconception.FailedTests(r)
}

// hasFailure reports whether a test or a scenario has failed.
func hasFailure(r *suite.Result) bool {
	return r.First() != nil || r.Lab != nil && r.Lab.Featured().Outcome == scratch.Failed
}

// reasons returns the reasons for the changes that were made to e's failing tests since e last passed.
func reasons(e *course.Exercise, record progress.Record) []string {
	if record.Revision < 1 || len(record.Failing) == 0 {
		return nil
	}
	var why []string
	for _, c := range e.Changes[min(record.Revision-1, len(e.Changes)):] {
		if len(c.Tests) == 0 || slices.ContainsFunc(c.Tests, func(test string) bool { return slices.Contains(record.Failing, test) }) {
			why = append(why, c.Why)
		}
	}
	return why
}

// changeNotice returns lines that explain how an update changed the tests that e fails, or "".
func (rn *runner) changeNotice(e *course.Exercise, indent string) string {
	p, _ := rn.tracker.store.Load() // without progress, there is nothing to explain
	why := reasons(e, p.Exercises[e.ID])
	if len(why) == 0 {
		return ""
	}
	lines := []string{rn.term.Wrap("The tests of "+e.Title+" have changed since your solution passed:", indent)}
	for _, reason := range why {
		lines = append(lines, rn.term.Wrap(reason, indent+"  "))
	}
	return strings.Join(lines, "\n") + "\n"
}

// printChanges follows the report of a failed run with the exercise's change notice, if it has one.
func (rn *runner) printChanges(r *suite.Result) {
	if notice := rn.changeNotice(r.Exercise, ""); notice != "" && hasFailure(r) {
		rn.term.Printf("\n%s", notice)
	}
}
