package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// atWholeCluster returns a learner in a copy of the course that has what hint and diff need for Whole cluster.
func atWholeCluster(t *testing.T) (*student, *course.Exercise) {
	t.Helper()
	root, e := tooltest.WholeCluster(t)
	return &student{t: t, root: root}, e
}

func TestHelp_FitsTheRound(t *testing.T) {
	l, e := atWholeCluster(t)
	l.run(0, "", "hint", "whole-cluster").Has("round 1, hint 1 of 3").Excludes("view", "lease")

	edits, err := e.Rounds()
	require.NoError(t, err)
	third, err := variant.AfterRounds(e, edits[:3])
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(l.root, e.LearnerDir(), "whole.go"), third["whole.go"], 0o600))
	clitest.FailRound(t, e, 4)
	l.run(0, "", "hint", "-level", "3", "whole-cluster").Has("round 4, hint 3 of 3", "waitEnd").Excludes("lease", "previous view")
	l.run(0, "", "diff", "-yes", "whole-cluster").Has("+func (m *Member) mayHost").Excludes("lease", "replaced")
	l.run(0, "n\n", "diff", "whole-cluster").Has("round 4 anyway?")

	clitest.FailRound(t, e, 0)
	l.run(0, "", "hint", "-level", "1", "whole-cluster").Has("round 4, hint 1 of 3")
	clitest.FailRound(t, e, 1)
	l.run(0, "", "hint", "whole-cluster").Has("round 4, hint 3 of 3", "use -round 1 to 6")
	l.run(0, "", "diff", "-yes", "whole-cluster").Has("+func (m *Member) mayHost")

	fixture.Write(t, l.root, e.LearnerDir()+"/whole.go", "package whole\n")
	l.run(0, "", "diff", "-yes", "whole-cluster").Has("solution to round 4", "solutions/chapter4/19_whole/ROUNDS.md")
	l.run(2, "", "hint", "-round", "7", "whole-cluster").Has("-round must be from 1 to 6")
	l.run(2, "", "hint", "-round", "-1", "whole-cluster").Has("-round must be from 1 to 6")

	clitest.FailRound(t, e, 7)
	l.run(0, "", "hint", "whole-cluster").Has("round 6, hint")
	l.run(0, "", "diff", "-yes", "whole-cluster").Has("solutions/chapter4/19_whole\n")
	clitest.FailRound(t, e, 2)
	l.run(0, "", "hint", "whole-cluster").Has("round 2, hint")
}

func TestHint_EveryRoundHasEveryLevel(t *testing.T) {
	l, _ := atWholeCluster(t)
	for round := 1; round <= 6; round++ {
		for range hintLevels {
			printed := l.run(0, "", "hint", "-round", fmt.Sprint(round), "whole-cluster").Excludes("details>", "summary>")
			assert.Regexp(t, `of 3\n\n\S`, printed.Text)
		}
	}
}
