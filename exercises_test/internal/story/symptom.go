package story

import (
	"cmp"
	"strings"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

// noLesson replaces a lesson that the evidence doesn't support, in a failure that has no Otherwise.
const noLesson = "Compare the result with the expected one, and look for the first step that went wrong."

// If returns f if the test has observed the symptom of f's misconception. Otherwise, it
// returns the same facts with f.Otherwise in place of the misconception and its lesson, which would mislead.
func (f Failure) If(symptom bool) Failure {
	if !symptom {
		f.Misconception, f.Lesson = "", cmp.Or(f.Otherwise, noLesson)
	}
	return f
}

// given returns the failure to report for a hang: the evidence, followed by f if the evidence supports it.
func (f Failure) given(found hang.Finding, supported bool) Failure {
	if supported {
		f.Happened = strings.TrimSpace(found.Evidence + " " + f.Happened)
		return f
	}
	if found.Cause == hang.Abandoned {
		return Failure{Happened: found.Evidence, Lesson: "Unlock on every path, including early returns."}
	}
	return Failure{Happened: found.Evidence} // a stack doesn't show which mutex a call is waiting for, or why
}
