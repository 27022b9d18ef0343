package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/internal/quick"
	"github.com/protocluster/workshop/internal/verdict"
)

// atFromScratch returns a learner in a copy of the course that has what hint and diff need for From scratch.
func atFromScratch(t *testing.T) *learner {
	t.Helper()
	return atCopyOfCourse(t, "solutions/chapter4/18_scratch")
}

// atCopyOfCourse returns a learner in a copy of the lessons, the stubs and the given directories.
func atCopyOfCourse(t *testing.T, dirs ...string) *learner {
	t.Helper()
	quick.Skip(t, "copies the exercises, which a learner may have changed")
	l := &learner{t: t, root: t.TempDir()}
	for _, dir := range append(dirs, "chapters", "exercises_test/testdata/stubs") {
		require.NoError(t, os.CopyFS(filepath.Join(l.root, dir), os.DirFS("../../"+dir)))
	}
	fixture.Write(t, l.root, "go.mod", fixture.Read(t, "../..", "go.mod"))
	t.Chdir(l.root)
	return l
}

// reachStage saves a verdict in which a stage of From scratch fails, or a pass if there is no such stage.
func (l *learner) reachStage(stage int) {
	l.t.Helper()
	v := verdict.Verdict{Passed: true}
	if i := slices.IndexFunc(scratch.Scenarios, func(s scratch.Scenario) bool { return s.Stage == stage }); i >= 0 {
		v = verdict.Verdict{Scenarios: []verdict.Scenario{{Name: scratch.Scenarios[i].Name, State: verdict.Failing}}}
	}
	text, err := json.Marshal(v)
	require.NoError(l.t, err)
	fixture.Write(l.t, l.root, ".workshop/"+verdict.File(scratch.Exercise), string(text))
}

func TestHint_FollowsTheStageThatFails(t *testing.T) {
	l := atFromScratch(t)
	l.run(0, "", "hint", "from-scratch").has("stage 1, hint 1 of 3", "nothing in memory").excludes("session", "deadline")
	l.reachStage(3)
	l.run(0, "", "hint", "from-scratch").has("stage 3, hint 1 of 3", "deadline").excludes("nothing in memory")
	l.run(0, "", "hint", "from-scratch").has("stage 3, hint 2 of 3").excludes("fence")
	l.run(0, "", "hint", "-stage", "1", "from-scratch").has("stage 1, hint 2 of 3", "hint -stage 1 from-scratch")
	l.reachStage(5)
	l.run(0, "", "hint", "from-scratch").has("stage 4, hint 1 of 3", "-stage 1 to 4")
	l.run(2, "", "hint", "-stage", "5", "from-scratch").has("from 1 to 4")
	l.run(2, "", "hint", "-stage", "1", "lease").has("only to From scratch")
}

func TestHint_EveryStageHasEveryLevel(t *testing.T) {
	l := atFromScratch(t)
	for i := range scratch.Stages {
		for range levels {
			printed := l.run(0, "", "hint", "-stage", fmt.Sprint(i+1), "from-scratch").excludes("details>", "summary>")
			assert.Regexp(t, `of 3\n\n\S`, printed.text)
		}
	}
}
