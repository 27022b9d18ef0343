package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// atWholeCluster returns a learner in a copy of the course that has what hint and diff need for Whole cluster.
func atWholeCluster(t *testing.T) (*learner, *course.Exercise) {
	t.Helper()
	l := atCopyOfCourse(t, "solutions/chapter4/19_whole", "exercises_test/chapter4/19_whole")
	c, err := course.Load(l.root)
	require.NoError(t, err)
	exercises, err := selectExercises(c, []string{"whole-cluster"})
	require.NoError(t, err)
	return l, exercises[0]
}

// failRound saves the verdict of a run in which the rounds before round pass. If round is 0, the code doesn't compile.
func failRound(t *testing.T, l *learner, e *course.Exercise, round int) {
	t.Helper()
	require.NoError(t, quietRunner(t, l).writeVerdict(resultInRound(e, round), true))
}

func resultInRound(e *course.Exercise, round int) *suite.Result {
	r := &suite.Result{Exercise: e, Ended: suite.Broken}
	for _, name := range e.Tests {
		if of := course.RoundOf(name); of > 0 && of <= round {
			r.Ended, r.Tests = suite.Failed, append(r.Tests, &suite.Test{Name: name, Ended: suite.Passed})
			if of == round {
				r.Tests[len(r.Tests)-1].Ended = suite.Failed
			}
		}
	}
	return r
}

func quietRunner(t *testing.T, l *learner) *runner {
	t.Helper()
	c, err := course.Load(l.root)
	require.NoError(t, err)
	tr := &tracker{course: c, store: progress.Open(l.root), stderr: t.Output(), detector: func() bool { return false }}
	return &runner{course: c, term: &terminal{out: io.Discard, stderr: io.Discard, width: 200}, tracker: tr}
}

func TestHelp_FitsTheRound(t *testing.T) {
	l, e := atWholeCluster(t)
	l.run(0, "", "hint", "whole-cluster").has("round 1, hint 1 of 3").excludes("view", "lease")

	edits, err := e.Rounds()
	require.NoError(t, err)
	third, err := variant.AfterRounds(e, edits[:3])
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(l.root, e.LearnerDir(), "whole.go"), third["whole.go"], 0o600))
	failRound(t, l, e, 4)
	l.run(0, "", "hint", "-level", "3", "whole-cluster").has("round 4, hint 3 of 3", "waitEnd").excludes("lease", "previous view")
	l.run(0, "", "diff", "-yes", "whole-cluster").has("+func (m *Member) mayHost").excludes("lease", "replaced")
	l.run(0, "n\n", "diff", "whole-cluster").has("round 4 anyway?")

	failRound(t, l, e, 0)
	l.run(0, "", "hint", "-level", "1", "whole-cluster").has("round 4, hint 1 of 3")
	failRound(t, l, e, 1)
	l.run(0, "", "hint", "whole-cluster").has("round 4, hint 3 of 3", "use -round 1 to 6")
	l.run(0, "", "diff", "-yes", "whole-cluster").has("+func (m *Member) mayHost")

	fixture.Write(t, l.root, e.LearnerDir()+"/whole.go", "package whole\n")
	l.run(0, "", "diff", "-yes", "whole-cluster").has("solution to round 4", "solutions/chapter4/19_whole/ROUNDS.md")
	l.run(2, "", "hint", "-round", "7", "whole-cluster").has("-round must be from 1 to 6")
	l.run(2, "", "hint", "-round", "-1", "whole-cluster").has("-round must be from 1 to 6")

	failRound(t, l, e, 7)
	l.run(0, "", "hint", "whole-cluster").has("round 6, hint")
	l.run(0, "", "diff", "-yes", "whole-cluster").has("solutions/chapter4/19_whole\n")
	failRound(t, l, e, 2)
	l.run(0, "", "hint", "whole-cluster").has("round 2, hint")
}

func TestHint_EveryRoundHasEveryLevel(t *testing.T) {
	l, _ := atWholeCluster(t)
	for round := 1; round <= 6; round++ {
		for range levels {
			printed := l.run(0, "", "hint", "-round", fmt.Sprint(round), "whole-cluster").excludes("details>", "summary>")
			assert.Regexp(t, `of 3\n\n\S`, printed.text)
		}
	}
}
