package testcmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/internal/verdict"
)

// runOfChapter4 returns a run without results, on an agenda of the given exercises.
func runOfChapter4(t *testing.T, a *cli.App, ids ...string) *chapterRun {
	t.Helper()
	require.NoError(t, a.Tracker.Store.Change(func(p *progress.Progress) { p.Agenda = agenda.Agenda{Name: "short", IDs: ids} }))
	at, err := a.Tracker.Position()
	require.NoError(t, err)
	return &chapterRun{at: at, exercises: a.Course.Chapter("4").Exercises, route: at.Planned}
}

func TestChapterRun_ListsOnlyTheAgendaAndWhatIsStarted(t *testing.T) {
	root := tooltest.CopyOfCourse(t, "exercises_test/chapter4")
	const wallet = "chapters/chapter4/16_wallet/wallet.go"
	fixture.Write(t, root, wallet, fixture.Read(t, root, wallet)+"\nvar more int\n")
	run := runOfChapter4(t, clitest.App(t), "4.1", "4.20")
	assert.Equal(t, []string{"Kinds", "Wiring", "Wallet"}, course.Titles(slices.DeleteFunc(slices.Clone(run.exercises), run.leavesOut)))
}

func TestConcludeChapter_LeadsOnlyToALabOnTheRoute(t *testing.T) {
	const adversary, lease, wallet = "4.14", "4.15", "4.16"
	tooltest.CopyOfCourse(t, "exercises_test/chapter4")
	a := clitest.App(t)
	e, err := a.Course.Exercise(adversary)
	require.NoError(t, err)
	fingerprint, err := progress.Fingerprint(e)
	require.NoError(t, err)
	a.Tracker.Update(e, func(r *progress.Record) { r.Passed = fingerprint })

	for next, wantsLab := range map[string]bool{lease: false, wallet: true} {
		run := runOfChapter4(t, a, adversary, next)
		run.solved = []*course.Exercise{e}
		run.failures = []*report.Verdict{a.Runner.Judge(&suite.Result{Exercise: run.route[1], Ended: suite.Broken}, "")}

		screen, err := a.Term.Capture(func() error { return concludeChapter(t.Context(), a, run) })
		require.ErrorIs(t, err, cli.ErrFailed)
		assert.Equal(t, wantsLab, strings.Contains(screen, "Next, run the wallet lab"), screen)
	}
}

func TestConcludeChapter_LeadsToThePartsLabBeforeTheDockerLab(t *testing.T) {
	tooltest.CopyOfCourse(t, "exercises_test/chapter4")
	a := clitest.App(t)
	run := runOfChapter4(t, a, "4.20", "4.11")
	for _, e := range run.route {
		fingerprint, err := progress.Fingerprint(e)
		require.NoError(t, err)
		a.Tracker.Update(e, func(r *progress.Record) { r.Passed = fingerprint })
	}
	conclude := func(solved ...*course.Exercise) tooltest.Output {
		run.solved = solved
		screen, err := a.Term.Capture(func() error { return concludeChapter(t.Context(), a, run) })
		require.NoError(t, err)
		return tooltest.NewOutput(t, "workshop test 4", screen)
	}

	conclude(run.route...).Has("Next, run the parts lab.").Excludes("lab up", "11_lab/README.md#debrief")
	conclude(run.route[1]).Has("lab up -code mine").Excludes("debrief", "Without Docker")

	a.Tracker.RecordLabRun("parts")
	conclude(run.route[1]).Has("lab up -code mine", "Without Docker, you've finished")
}

func TestConcludeChapter_AnnouncesARoundOnce(t *testing.T) {
	const kinds = "4.1"
	root := tooltest.CopyOfCourse(t, "exercises_test/chapter4", "solutions/chapter4/19_whole")
	a := clitest.App(t)
	e, err := a.Course.Exercise(report.WholeClusterID)
	require.NoError(t, err)
	fixture.Replace(t, root, e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")

	v := clitest.Save(t, tooltest.ResultInRound(e, 5))
	news := &verdict.News{Text: "Round 4 passes. Now see a zombie:", Command: report.WholeClusterLab}
	assert.Equal(t, news, learner.SavedVerdict(root, e.ID).News)

	for _, tt := range []struct {
		name, required string
		anotherFails   bool
		want           error
	}{
		{name: "it is explained", required: e.ID, want: cli.ErrFailed},
		{name: "another failure is explained", required: kinds, anotherFails: true, want: cli.ErrFailed},
		{name: "the chapter passes", required: kinds},
	} {
		run := runOfChapter4(t, a, tt.required)
		if tt.anotherFails {
			run.at.States[run.route[0]] = learner.Started
			run.failures = []*report.Verdict{a.Runner.Judge(&suite.Result{Exercise: run.route[0], Ended: suite.Broken}, "")}
		}
		run.failures = append(run.failures, v)

		screen, err := a.Term.Capture(func() error { return concludeChapter(t.Context(), a, run) })
		require.ErrorIs(t, err, tt.want, tt.name)
		assert.Equal(t, 1, strings.Count(screen, news.String()), "%s:\n%s", tt.name, screen)
	}
}

func TestConcludeChapter_FollowsTheRounds(t *testing.T) {
	root := tooltest.CopyOfCourse(t, "exercises_test/chapter4", "solutions/chapter4/19_whole")
	a := clitest.App(t)
	e, err := a.Course.Exercise(report.WholeClusterID)
	require.NoError(t, err)
	fixture.Replace(t, root, e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	clitest.Save(t, tooltest.ResultInRound(e, 6))
	run := runOfChapter4(t, a, e.ID)
	conclude := func() error { return concludeChapter(t.Context(), a, run) }

	run.failures = []*report.Verdict{a.Runner.Judge(tooltest.ResultInRound(e, 4), "")}
	screen, err := a.Term.Capture(conclude)
	require.ErrorIs(t, err, cli.ErrFailed)
	assert.Contains(t, screen, "Round 4 passed before")

	run.failures, run.solved = nil, []*course.Exercise{e}
	screen, err = a.Term.Capture(conclude)
	require.NoError(t, err)
	assert.Contains(t, screen, report.WholeClusterLab)
}

func TestChapterFailed_AnnouncesTheRoundBeforeTheFailure(t *testing.T) {
	root, e := tooltest.WholeCluster(t)
	fixture.Replace(t, root, e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	clitest.FailRound(t, e, 1)
	for i, news := range []string{
		"Round 3 passes.",
		"Round 4 passes. Now see a zombie: go tool workshop lab whole",
		"Round 5 passes. See your lease stop the zombie: go tool workshop lab whole",
	} {
		a, v := clitest.App(t), clitest.Save(t, tooltest.ResultInRound(e, 4+i))
		screen, err := a.Term.Capture(func() error {
			return chapterFailed(a, &chapterRun{at: &learner.Position{}, failures: []*report.Verdict{v}}, v)
		})
		require.ErrorIs(t, err, cli.ErrFailed)
		assert.Contains(t, screen, news+"\n\nThe first failure")
	}
}
