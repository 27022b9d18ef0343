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
	lesson := "While you hold a mutex, don't block, and don't call code that may need the same mutex."
	switch found.Cause {
	case hang.Abandoned:
		lesson = "Unlock on every path, including early returns. The simplest way is to put defer mu.Unlock() right after mu.Lock()."
	case hang.Relocked:
		lesson = "A goroutine can't lock a mutex that it already holds. Unlock it first."
	case hang.Contended:
		lesson = "Look for a loop that never ends, and for a path that doesn't unlock the mutex."
	case hang.NoMutex, hang.Held:
	}
	return Failure{Happened: found.Evidence, Lesson: lesson}
}
