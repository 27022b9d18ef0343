package report

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestOf_TakesTheFirstKindThatApplies(t *testing.T) {
	tooltest.Workshop(t)
	c := tooltest.Course(t)
	e, other := c.Exercises()[0], c.Exercises()[1]
	failing := func(awaits string) []*suite.Test {
		return []*suite.Test{{Name: e.Tests[0], Ended: suite.Failed, Awaits: awaits}}
	}
	unsolved := []*course.Exercise{other}

	for _, tt := range []struct {
		name    string
		result  suite.Result
		history History
		want    Kind
		summary string
	}{
		{"a pass", *tooltest.PassingResult(e), History{}, Passed, "all 1 tests pass"},
		{"modified tests", *tooltest.PassingResult(e), History{Modified: "Edited."}, Passed, "the tests were modified"},
		{"an unsolved part that crashes", suite.Result{Ended: suite.Failed, Unsolved: unsolved}, History{}, BuildsOnUnsolved, "builds on Two"},
		{"a stub that crashes", suite.Result{Ended: suite.Failed}, History{Untouched: true}, Crashed, "early exit"},
		{"a pattern", suite.Result{Ended: suite.Passed, Partial: true}, History{}, SelectedPassed, "0 of 0 selected tests pass"},
		{"another stub", suite.Result{Ended: suite.Failed, Tests: failing(other.ID)}, History{Untouched: true}, AwaitsStub, "0 of 1 tests pass"},
		{"its own stub", suite.Result{Ended: suite.Failed, Tests: failing(e.ID)}, History{Untouched: true}, NotStarted, "0 of 1 tests pass"},
		{"a failure", suite.Result{Ended: suite.Failed, Tests: failing("")}, History{}, Failed, "0 of 1 tests pass"},
	} {
		tt.result.Exercise = e
		v := Of(c, &tt.result, tt.history)
		assert.Equal(t, tt.want, v.Kind, tt.name)
		assert.Equal(t, tt.summary, v.Summary(), tt.name)
		assert.Equal(t, tt.name == "a pass", v.Counts(), tt.name)
	}
}
