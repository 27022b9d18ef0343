package learner

import (
	"cmp"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// RecordPass notes that the code with the given fingerprint passes the current tests of e.
func RecordPass(record *progress.Record, e *course.Exercise, fingerprint string, raceUnchecked bool) {
	if isFirst := record.Passed == "" && record.Revision == 0; isFirst {
		record.Edition = course.Edition
	}
	record.Recent = !record.PassedInEarlierCourse()
	record.Passed, record.RaceUnchecked = fingerprint, raceUnchecked
	record.Revision, record.Failing, record.Failed = 1+len(e.Changes), nil, ""
}

// RecordFailure notes which tests of an exercise fail, if it has passed before. A stage is no
// longer done. If a test has failed, RecordFailure returns the [ChangeReasons].
func RecordFailure(record *progress.Record, r *suite.Result) (changes []string) {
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
	if !hasFailure(r) {
		return nil
	}
	return ChangeReasons(r.Exercise, *record)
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
	return r.First() != nil || r.Lab != nil && r.Lab.Featured().Outcome == labproc.Failed
}

// ChangeReasons returns the reasons for the changes that were made to e's failing tests since e last passed.
func ChangeReasons(e *course.Exercise, record progress.Record) []string {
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

// Fingerprints identifies what a run tested.
type Fingerprints struct{ Code, Tests, Inputs string }

// TakeFingerprints returns the fingerprints of e's code, of its tests, and of all that those tests run.
func TakeFingerprints(e *course.Exercise) (Fingerprints, error) {
	code, codeErr := progress.Fingerprint(e)
	tests, testsErr := progress.TestsFingerprint(e)
	inputs, inputsErr := progress.InputsFingerprint(e)
	return Fingerprints{Code: code, Tests: tests, Inputs: inputs}, cmp.Or(codeErr, testsErr, inputsErr)
}
