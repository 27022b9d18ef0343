package selfcheck

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/verdict"
)

func TestRoundProblem(t *testing.T) {
	e := &course.Exercise{Tests: []string{"TestRound1_A", "TestRound2_B"}}
	result := func(failed, section string) *suite.Result {
		r := &suite.Result{Exercise: e, Ended: suite.Passed}
		for _, name := range e.Tests {
			test := &suite.Test{Name: name, Ended: suite.Passed}
			if name == failed {
				r.Ended, test.Ended, test.Report = suite.Failed, suite.Failed, verdict.Report{Section: section}
			}
			r.Tests = append(r.Tests, test)
		}
		return r
	}
	assert.Empty(t, roundProblem(result("TestRound2_B", "round-2-more"), 1, 2))
	assert.Empty(t, roundProblem(result("", ""), 2, 2))
	assert.Contains(t, roundProblem(result("", ""), 1, 2), "passes the next round")
	assert.Contains(t, roundProblem(result("TestRound1_A", "round-1-begin"), 1, 2), "not with a report from the next round")
	assert.Contains(t, roundProblem(result("TestRound2_B", "why"), 1, 2), "links to #why")
}
