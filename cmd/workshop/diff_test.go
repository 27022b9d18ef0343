package main

import (
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

func TestDiff_FollowsTheStageThatFails(t *testing.T) {
	const mine, ours = "chapters/chapter4/18_scratch/main.go", "solutions/chapter4/18_scratch/"
	l := atFromScratch(t)
	fixture.Write(t, l.root, mine, "package main\n")
	l.run(0, "", "diff", "-yes", "from-scratch").has(ours + "stage1/main.go")
	for i, file := range []string{"stage1/main.go", "stage2/main.go", "lease.go", "wallet.go", "main.go"} {
		l.reachStage(i + 1)
		l.run(0, "", "diff", "-yes", "from-scratch").has(ours + file).excludes("@@")
	}
	l.run(0, "", "diff", "-stub", "from-scratch").has("@@")

	fixture.Write(t, l.root, mine, fixture.Read(t, l.root, ours+"stage2/main.go")+"var extra int\n")
	l.reachStage(2)
	l.run(0, "", "diff", "-yes", "from-scratch").has("-var extra int").excludes("lease.go")
	l.reachStage(3)
	l.run(0, "", "diff", "-yes", "from-scratch").has("stage 3", ours+"lease.go").excludes("@@")
}

func TestDiff_ShowsTheRoundToALearnerWithAnotherDesign(t *testing.T) {
	l, e := atWholeCluster(t)
	fixture.Write(t, l.root, e.LearnerDir()+"/whole.go", "package whole\n")
	failRound(t, l, e, 1)
	l.run(0, "", "diff", "-yes", "whole-cluster").has("round 1", "+func (m *Member) activate").excludes("Idle")

	failRound(t, l, e, 4)
	l.run(0, "", "diff", "-yes", "whole-cluster").
		has("round 4", "+func (m *Member) mayHost", " func (m *Member) Call", "return \"\", ctx.Err()", "!errors.Is(err, ErrNotDelivered)").
		excludes("func owner", "lease")
}
