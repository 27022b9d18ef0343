package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestAddPrints_IsBoundedPlainText(t *testing.T) {
	p := &page{term: &terminal.Terminal{Width: 80}}
	r := &suite.Result{Output: append(slices.Repeat([]string{"early"}, 1000), "\x1b[2Jlast")}
	(&Verdict{Result: r}).addPrints(p, nil)
	assert.Contains(t, p.String(), "lines omitted: 701")
	assert.Contains(t, p.String(), "  | last\n")

	p.printf("One: panic\n")
	p.shorten(10, "More")
	assert.Equal(t, "Your code printed:\n  | … 995 earlier lines\n"+strings.Repeat("  | early\n", 5)+"  | last\nOne: panic\nMore\n", p.String())
}

func TestReplayRow_DoesNotBreakTheCommand(t *testing.T) {
	const command = "go tool workshop replay -run TestRound3_AnyMemberReachesAnyActor 1"
	const replay = command + " whole-cluster"
	_, e := tooltest.WholeCluster(t)
	v := &Verdict{Result: &suite.Result{Exercise: e}}
	for width, want := range map[int]string{80: "    replay:\n" + replay, 100: "    replay:  " + replay, 0: "    replay:  " + replay} {
		assert.Equal(t, want, v.replayRow(&terminal.Terminal{Width: width}, command).text)
	}
}
