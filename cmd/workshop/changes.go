package main

import (
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// changeNotice returns lines that explain how an update changed the tests that e fails, or "".
func (rn *runner) changeNotice(e *course.Exercise, indent string) string {
	p, _ := rn.tracker.Store.Load() // without progress, there is nothing to explain
	why := learner.ChangeReasons(e, p.Exercises[e.ID])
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
	if notice := rn.changeNotice(r.Exercise, ""); notice != "" && learner.HasFailure(r) {
		rn.term.Printf("\n%s", notice)
	}
}
