package selfcheck

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

func TestIncorrect_EarlierFailureMustNotMislead(t *testing.T) {
	const page = "exercises_test/testdata/wrong/chapter9/01_one/misconceptions.md"
	c, err := course.Load(fixture.Workshop(t, []fixture.Exercise{
		{ID: "9.1", Dir: "01_one", Title: "One", Objective: "o", Minutes: 1, Level: "core", Tests: []string{"TestA", "TestB"}},
	}, map[string]string{
		page: fixture.Misconception("mine", "it works.", "why?", "TestA", "TestB"),
	}))
	if err != nil {
		t.Fatal(err)
	}
	report := []string{"replay:", "read:"}
	for name, test := range map[string]struct {
		first    suite.Test
		also     string
		problems int
	}{
		"another misconception": {suite.Test{Lesson: true, Misconception: "other"}, "", 1},
		"an unnamed lesson":     {suite.Test{Lesson: true}, "", 1},
		"a confirmed lesson":    {suite.Test{Lesson: true}, "TestA", 0},
		"only evidence":         {suite.Test{}, "", 0},
	} {
		first := test.first
		first.Name, first.Ended, first.Output = "TestA", suite.Failed, report
		r := &suite.Result{Exercise: c.Exercises()[0], Ended: suite.Failed, Tests: []*suite.Test{
			&first, {Name: "TestB", Ended: suite.Failed, Misconception: "mine", Lesson: true, Output: report},
		}}
		assert.Len(t, incorrectProblems(r, course.Wrong{Misconception: "mine", Test: "TestB", Also: test.also}), test.problems, name)
		assert.Equal(t, "TestB", misconception.Evidence(r).Name, name)
	}
}
