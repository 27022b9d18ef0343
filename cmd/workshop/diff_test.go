package main

import (
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

func TestDiff_FollowsTheStageThatFails(t *testing.T) {
	const mine, ours = "chapters/chapter4/18_scratch/main.go", "solutions/chapter4/18_scratch/"
	l := atFromScratch(t)
	fixture.Write(t, l.root, mine, "package main\n")
	l.run(0, "", "diff", "-yes", "from-scratch").Has(ours + "stage1/main.go")
	for i, file := range []string{"stage1/main.go", "stage2/main.go", "lease.go", "wallet.go", "main.go"} {
		l.reachStage(i + 1)
		l.run(0, "", "diff", "-yes", "from-scratch").Has(ours + file).Excludes("@@")
	}
	l.run(0, "", "diff", "-stub", "from-scratch").Has("@@")

	fixture.Write(t, l.root, mine, fixture.Read(t, l.root, ours+"stage2/main.go")+"var extra int\n")
	l.reachStage(2)
	l.run(0, "", "diff", "-yes", "from-scratch").Has("-var extra int").Excludes("lease.go")
	l.reachStage(3)
	l.run(0, "", "diff", "-yes", "from-scratch").Has("stage 3", ours+"lease.go").Excludes("@@")
}

func TestDiff_ShowsTheRoundToALearnerWithAnotherDesign(t *testing.T) {
	l, e := atWholeCluster(t)
	fixture.Write(t, l.root, e.LearnerDir()+"/whole.go", "package whole\n")
	clitest.FailRound(t, e, 1)
	l.run(0, "", "diff", "-yes", "whole-cluster").Has("round 1", "+func (m *Member) activate").Excludes("Idle")

	clitest.FailRound(t, e, 4)
	l.run(0, "", "diff", "-yes", "whole-cluster").
		Has("round 4", "+func (m *Member) mayHost", " func (m *Member) Call", "return \"\", ctx.Err()", "!errors.Is(err, ErrNotDelivered)").
		Excludes("func owner", "lease")
}
