package runner

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestFullReport_FitsASmallScreen(t *testing.T) {
	const replay = "go tool workshop replay -run TestRound3_AnyMemberReachesAnyActor 1 whole-cluster"
	_, e := tooltest.WholeCluster(t)
	r := tooltest.ResultInRound(e, 3)
	r.First().Output = []string{"    replay:  " + replay}
	for width, want := range map[int]string{80: "    replay:\n" + replay, 100: "    replay:  " + replay, 0: "    replay:  " + replay} {
		var out strings.Builder
		rn := quietRunner(t)
		rn.term = &terminal.Terminal{Out: &out, Width: width}
		require.NoError(t, rn.PrintFullReport(r))
		assert.Contains(t, out.String(), want+"\n")
		assert.Regexp(t, `\nWhole cluster: round 3 of 6, \d+ of \d+ tests pass\n$`, out.String())
	}
}
