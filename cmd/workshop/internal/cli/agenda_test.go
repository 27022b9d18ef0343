package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/cmd/workshop/route"
	"github.com/protocluster/workshop/internal/soak"
)

func TestRefreshAgenda_AFinishedDayStaysFinished(t *testing.T) {
	const wiring = "4.20"
	released := strings.Fields("4.0 4.1 4.3 4.4 4.14 4.15 4.6 4.7 4.11") // cluster-day in v0.16.0
	tooltest.CopyOfCourse(t, "slides")

	for _, tt := range []struct {
		name       string
		passed     int
		isFinished bool
	}{
		{"halfway", 4, false},
		{"without Docker", 8, true},
		{"with Docker", 9, true},
	} {
		a := clitest.App(t)
		require.NoError(t, a.Tracker.Store.Change(func(p *progress.Progress) {
			p.Agenda = agenda.Agenda{Name: "cluster-day", IDs: released, Table: "released"}
			clear(p.Exercises)
			for _, id := range released[:tt.passed] {
				p.Exercises[id] = progress.Record{Passed: "fingerprint", Revision: 1, Recent: true, RanLab: true}
				p.MoveTo(id)
			}
		}))

		a.RefreshAgenda(a.Course)
		p, err := a.Tracker.Progress()
		require.NoError(t, err)
		assert.Len(t, p.Exercises, tt.passed, tt.name)
		assert.Equal(t, !tt.isFinished, slices.Contains(p.Agenda.IDs, wiring), tt.name)

		// A pass after the update, such as a recheck, must not change whether Wiring is required.
		l := route.Learner{Agenda: p.Agenda.IDs, Passes: map[string]route.Pass{}}
		for _, id := range released[:8] {
			e, err := a.Course.Exercise(id)
			require.NoError(t, err)
			record := p.Exercises[id]
			learner.RecordPass(&record, e, "fingerprint", false)
			l.Passes[id] = route.Pass{Recent: record.Recent, Edition: record.Edition}
		}
		way := route.New(a.Course, l)
		e, err := a.Course.Exercise(wiring)
		require.NoError(t, err)
		assert.Equal(t, tt.isFinished, way.Ending() != nil, tt.name)
		assert.Equal(t, !tt.isFinished, way.Requires(e), tt.name)
	}
}

func TestRefreshAgenda_AddsWalletOnlyToAnUnfinishedDay(t *testing.T) {
	const wallet = "4.16"
	withWiring := strings.Fields("1.1 4.0 4.1 4.3 4.4 4.14 4.15 4.6 4.7 4.20") // the default agenda of v0.17.0
	tooltest.CopyOfCourse(t, "slides")

	for _, tt := range []struct {
		name            string
		agenda          []string
		passed, edition int
		isFinished      bool
	}{
		{"halfway", withWiring, 5, 1, false},
		{"all but Wiring", withWiring, 9, 1, false},
		{"finished", withWiring, 10, 1, true},
		{"finished before Wiring existed", withWiring[:9], 9, 0, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			a := clitest.App(t)
			records := map[string]progress.Record{}
			for _, id := range tt.agenda[:tt.passed] {
				records[id] = progress.Record{Passed: "fingerprint", Revision: 1, Recent: true, Edition: tt.edition, RanLab: true}
			}
			require.NoError(t, a.Tracker.Store.Change(func(p *progress.Progress) {
				p.Agenda = agenda.Agenda{Name: "cluster-day", IDs: tt.agenda, Table: "released", Prelude: "1.1"}
				p.Exercises = records
				p.MoveTo(tt.agenda[tt.passed-1])
			}))
			check := func(after string) {
				p, err := a.Tracker.Progress()
				require.NoError(t, err)
				assert.Equal(t, records, p.Exercises, after)
				assert.Equal(t, !tt.isFinished, slices.Contains(p.Agenda.IDs, wallet), after)

				way := learner.NewPosition(a.Course, p, nil).Way
				assert.Equal(t, tt.isFinished, way.Ending() != nil && way.Resume() == nil, after)
			}

			a.RefreshAgenda(a.Course)
			check("an update")
			require.NoError(t, a.Tracker.Choose(agenda.Default(a.Course)))
			check("choosing the day again")
		})
	}
}

// The update command of v0.17.0 refreshes the agenda itself if it can read the new manifests, and would add Wallet to a finished day.
// It can't read one that has a field that it doesn't know, and then leaves the refresh to the new tool.
func TestRefreshAgenda_IsLeftToTheNewTool(t *testing.T) {
	tooltest.CopyOfCourse(t)
	manifest, err := os.ReadFile("chapters/chapter4/exercises.json")
	require.NoError(t, err)
	assert.Contains(t, string(manifest), `"extends"`)
}

// This test runs the update command of v0.17.0 itself, which fetches the last commit of this checkout.
func TestRefreshAgenda_AfterTheReleasedUpdate(t *testing.T) {
	if !soak.Long() {
		t.Skip("builds the tool of an earlier release")
	}
	origin, clone := fixture.Origin(t), t.TempDir()
	_, release, _ := strings.Cut(fixture.Read(t, origin, "docs/releases.txt"), "v0.17.0 ")
	tooltest.Git(t, origin, "clone", "--quiet", "--no-checkout", ".", clone)
	tooltest.Git(t, clone, "checkout", "--quiet", "-B", "learner", strings.Fields(release)[0])
	t.Chdir(clone)
	run := func(name string, args ...string) {
		out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	tool := filepath.Join(t.TempDir(), "workshop.exe")
	run("go", "build", "-o", tool, "./cmd/workshop")

	const edited = "chapters/chapter4/06_failover/failover.go"
	solution := fixture.Read(t, clone, "solutions/chapter4/06_failover/failover.go")
	fixture.Write(t, clone, edited, solution)
	day := strings.Fields("4.0 4.1 4.3 4.4 4.14 4.15 4.6 4.7 4.20")
	finished := progress.Progress{Agenda: agenda.Agenda{Name: "cluster-day", IDs: day}, Exercises: map[string]progress.Record{}}
	for _, id := range day {
		finished.Exercises[id] = progress.Record{Passed: "fingerprint", Revision: 1, Recent: true, Edition: 1, RanLab: true}
	}
	require.NoError(t, progress.Open(clone).Change(func(p *progress.Progress) { *p = finished }))

	run(tool, "update", origin)
	a := clitest.App(t)
	a.RefreshAgenda(a.Course)
	p, err := a.Tracker.Progress()
	require.NoError(t, err)
	assert.Equal(t, day, p.Agenda.IDs)
	assert.Equal(t, finished.Exercises, p.Exercises)
	assert.Equal(t, solution, fixture.Read(t, clone, edited))
	assert.FileExists(t, "chapters/chapter4/HANDOFF.md")
	assert.NoFileExists(t, "chapters/chapter4/PART3.md")
}
