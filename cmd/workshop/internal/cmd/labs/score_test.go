package labs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

func TestSaveScore_KeepsOnlyTheLearnersOwnFullRun(t *testing.T) {
	root := tooltest.Workshop(t)
	a := clitest.App(t)
	fixture.Write(t, root, "trace.html", "the trace")
	const file = ".workshop/verdicts/wallet-lab.json"
	for _, args := range []string{"-code solutions", "-without version", "kill", ""} {
		assert.NoFileExists(t, file)
		o, err := parseWalletOptions(strings.Fields(args))
		require.NoError(t, err)
		saveScore(a.Runner, &scoreboard{term: a.Term, course: a.Course, options: o}, []wallet.Result{
			{Scenario: "kill", Trace: "trace.html", Findings: []wallet.Finding{{Summary: "$1 lost"}}},
			{Scenario: "pause", Success: "$111"},
		})
	}
	assert.Regexp(t, `"passed":false.*"1 of 2 scenarios pass".*"kill","state":"failing","summary":"\$1 lost"`, fixture.Read(t, root, file))
	assert.Equal(t, "the trace", fixture.Read(t, root, ".workshop/verdicts/wallet-lab-kill.html"))
}

func TestScore_AwaitsOnlyUnsolvedRepairs(t *testing.T) {
	lease, balance := &course.Exercise{ID: wallet.LeaseExercise}, &course.Exercise{ID: wallet.MemberExercise}
	stale := wallet.Result{Findings: []wallet.Finding{{Tasks: []wallet.Task{{Exercise: balance.ID}}}}}
	lost := wallet.Result{Findings: []wallet.Finding{{Tasks: []wallet.Task{{Exercise: wallet.WalletExercise}}}}}
	b := &scoreboard{unsolved: []*course.Exercise{lease, balance}}
	assert.Equal(t, []string{lease.ID, balance.ID}, b.awaited([]wallet.Result{{}, stale}))
	assert.Empty(t, b.awaited([]wallet.Result{stale, lost}), "Wallet has passed, so it should lose nothing")
	assert.Empty(t, b.awaited([]wallet.Result{{}}))
}
