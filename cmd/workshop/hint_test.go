package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/internal/verdict"
)

const hintLevels = 3

// atFromScratch returns a learner in a copy of the course that has what hint and diff need for From scratch.
func atFromScratch(t *testing.T) *student {
	t.Helper()
	return &student{t: t, root: tooltest.FromScratch(t)}
}

// reachStage saves a verdict in which a stage of From scratch fails, or a pass if there is no such stage.
func (l *student) reachStage(stage int) {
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
	l.run(0, "", "hint", "from-scratch").Has("stage 1, hint 1 of 3", "nothing in memory").Excludes("session", "deadline")
	l.reachStage(3)
	l.run(0, "", "hint", "from-scratch").Has("stage 3, hint 1 of 3", "deadline").Excludes("nothing in memory")
	l.run(0, "", "hint", "from-scratch").Has("stage 3, hint 2 of 3").Excludes("fence")
	l.run(0, "", "hint", "-stage", "1", "from-scratch").Has("stage 1, hint 2 of 3", "hint -stage 1 from-scratch")
	l.reachStage(5)
	l.run(0, "", "hint", "from-scratch").Has("stage 4, hint 1 of 3", "-stage 1 to 4")
	l.run(2, "", "hint", "-stage", "5", "from-scratch").Has("from 1 to 4")
	l.run(2, "", "hint", "-stage", "1", "lease").Has("only to From scratch")
}

func TestHint_EveryStageHasEveryLevel(t *testing.T) {
	l := atFromScratch(t)
	for i := range scratch.Stages {
		for range hintLevels {
			printed := l.run(0, "", "hint", "-stage", fmt.Sprint(i+1), "from-scratch").Excludes("details>", "summary>")
			assert.Regexp(t, `of 3\n\n\S`, printed.Text)
		}
	}
}

func TestHint_ReadsAFileWithOtherLineEndings(t *testing.T) {
	const hints = "chapters/chapter9/01_one/HINTS.md"
	l := workshop(t)
	fixture.Write(t, l.root, hints, strings.ReplaceAll(fixture.Read(t, l.root, hints), "\n", "\r"))
	l.run(0, "", "hint").Has("Describe the first step")
}
