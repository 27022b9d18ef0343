package labs

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

// showScoreboard returns what a learner at a terminal sees for the given input, arguments and results.
func showScoreboard(t *testing.T, input, args string, results ...wallet.Result) string {
	t.Helper()
	c := tooltest.Course(t)
	o, err := parseWalletOptions(strings.Fields(args))
	require.NoError(t, err)
	var out strings.Builder
	b := &scoreboard{term: terminal.New(strings.NewReader(input), &out, io.Discard), course: c, options: o}
	b.term.IsScreen = true
	require.NoError(t, b.askPrediction(t.Context()))
	b.print(results)
	return out.String()
}

var (
	greenLine    = wallet.Result{Scenario: wallet.Kill, Success: "all is there"}
	unjudgedLine = wallet.Result{Scenario: wallet.LostReply, Unjudged: "too slow"}
	redLine      = wallet.Result{Scenario: wallet.LateWrite, Findings: []wallet.Finding{
		{Harm: wallet.Lost, Summary: "lost $100", Detail: "It is gone.", Tasks: []wallet.Task{{Exercise: "4.16", Round: 3}}},
	}}
)

func TestScoreboard_ExplainsTheFirstFailure(t *testing.T) {
	assert.Equal(t, `  ok    kill         all is there
  ?     lost-reply   not judged
  FAIL  late-write   lost $100                 see wallet, round 3

1 of 3 scenarios pass.

late-write: The owner is paused in a deposit, and resumes after the takeover.
  lost     It is gone.
  repair   chapters/chapter4/16_wallet/wallet.go
  watch    go tool workshop lab wallet -expire -trace late-write
`, showScoreboard(t, "", "-expire", greenLine, unjudgedLine, redLine))
	assert.Contains(t, showScoreboard(t, "", "", greenLine, unjudgedLine), "lost-reply was not judged: too slow.")
}

func TestScoreboard_ComparesThePrediction(t *testing.T) {
	got := showScoreboard(t, "late\nlate-write\n", "-without version", greenLine, redLine)
	assert.Contains(t, got, `unknown scenario "late"`)
	assert.Contains(t, got, "just what you predicted")
	assert.Contains(t, showScoreboard(t, "late-write, kill\n", "-without version", greenLine, redLine), "which was kill and late-write.")
	assert.NotContains(t, showScoreboard(t, "", "-without version", greenLine, redLine), "predict")
	assert.NotContains(t, showScoreboard(t, "kill\n", "-without version", unjudgedLine, redLine), "predict")
}

func TestScoreboard_OffersFromScratchAfterFiveGreenLines(t *testing.T) {
	assert.Contains(t, showScoreboard(t, "", "", slices.Repeat([]wallet.Result{greenLine}, len(wallet.Scenarios))...), "18_scratch")
}

func TestScoreboard_SendsUnsolvedCodeToItsTests(t *testing.T) {
	c := tooltest.Course(t)
	e, err := c.Exercise(wallet.WalletExercise)
	require.NoError(t, err)
	allGreen := slices.Repeat([]wallet.Result{greenLine}, len(wallet.Scenarios))
	var out strings.Builder
	b := &scoreboard{term: terminal.New(strings.NewReader(""), &out, io.Discard), unsolved: []*course.Exercise{e}}
	b.print(allGreen)
	assert.Contains(t, out.String(), "go tool workshop test wallet")
	for _, finished := range []string{"Every dollar", "-without"} {
		assert.NotContains(t, out.String(), finished)
		assert.Contains(t, showScoreboard(t, "", "", allGreen...), finished)
	}
}

func TestScoreboard_OffersRealConsulUnlessTheFakeWasChosen(t *testing.T) {
	for chosen, want := range map[labproc.Source]bool{"": true, labproc.Fake: false} {
		var out strings.Builder
		b := &scoreboard{term: terminal.New(strings.NewReader(""), &out, io.Discard)}
		b.options.Options = wallet.Options{Consul: chosen, Images: []string{"consul"}}
		b.printSetup(labproc.Server{Source: labproc.Fake})
		assert.Equal(t, want, strings.Contains(out.String(), "docker pull"), out.String())
	}
}

func TestWalletOptions_NameTheValidValues(t *testing.T) {
	for args, want := range map[string]string{
		"zombie":         "use kill, lost-reply, late-write, cut-off or late-answer",
		"-without token": "use saves, ids, version, lease or send-time",
		"-consul real":   "use installed, docker or fake",
		"-code library":  "use mine or solutions",
	} {
		_, err := parseWalletOptions(strings.Fields(args))
		assert.ErrorContains(t, err, want)
	}
}
