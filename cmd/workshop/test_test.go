package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestTestPattern_AcceptsANameFromTheScreen(t *testing.T) {
	e := &course.Exercise{Tests: []string{"TestGet_RejectsStalePID", "TestPut_RejectsStalePID"}}
	for value, want := range map[string]string{
		"Get_.*/seed":     "Get_.*/seed",
		words(e.Tests[0]): "^(TestGet_RejectsStalePID)$",
		"stale pid":       "^(TestGet_RejectsStalePID|TestPut_RejectsStalePID)$",
	} {
		got, err := testPattern(e, value)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}

	_, err := testPattern(e, "Get: accepts")
	require.ErrorContains(t, err, "the tests are TestGet_")
}

func TestCountSummary_LeavesOutTheLearnersOwnTests(t *testing.T) {
	r := tooltest.PassingResult(&course.Exercise{Tests: []string{"TestA", "TestB"}})
	r.Tests[0].Ended = suite.Failed
	r.Tests = append(r.Tests, &suite.Test{Name: "TestMine", Ended: suite.Passed})
	assert.Equal(t, "1 of 2 tests pass", countSummary(r))

	r.Partial = true
	assert.Equal(t, "1 of 2 selected tests pass", countSummary(r))
}

func TestIsUnwritten_LeavesOutTheLearnersOwnTests(t *testing.T) {
	assert.True(t, isUnwritten(&suite.Result{
		Exercise: &course.Exercise{ID: "9.1", Tests: []string{"TestA"}},
		Tests:    []*suite.Test{{Name: "TestA", Ended: suite.Failed, Awaits: "9.1"}, {Name: "TestMine", Ended: suite.Passed}},
	}))
}
