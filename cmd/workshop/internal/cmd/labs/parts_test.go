package labs

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/code"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
)

// atParts changes to a copy of the course in which the seven parts are stubs.
func atParts(t *testing.T) {
	t.Helper()
	tooltest.CopyOfCourse(t, "exercises_test/chapter4")
	for _, part := range wholelab.Parts {
		require.NoError(t, code.Reset(t.Context(), clitest.App(t), []string{"-yes", string(part)}))
	}
}

// begin changes the code of a part, and records that it passes if isDone.
func begin(t *testing.T, part wholelab.Part, isDone bool) {
	t.Helper()
	a := clitest.App(t)
	e, err := a.Course.Exercise(string(part))
	require.NoError(t, err)
	file := e.MainFile(e.LearnerDir())
	fixture.Write(t, a.Course.Root, file, fixture.Read(t, a.Course.Root, file)+"\nvar begun int\n")

	if isDone {
		mark, err := progress.Fingerprint(e)
		require.NoError(t, err)
		tests, err := progress.TestsFingerprint(e)
		require.NoError(t, err)
		a.Tracker.Update(e, func(r *progress.Record) { r.Passed, r.Tests = mark, tests })
	}
}

func castFor(t *testing.T, args ...string) *partsRun {
	t.Helper()
	o, err := parsePartsOptions(args)
	require.NoError(t, err)
	run, err := castParts(t.Context(), clitest.App(t), o)
	require.NoError(t, err)
	return run
}

// showParts prints a run in which every scene ends with record, and checks that it fits on the screen.
func showParts(t *testing.T, run *partsRun, record wholelab.Record) (tooltest.Output, error) {
	t.Helper()
	var out strings.Builder
	screen := partsScreen{partsRun: run, term: terminal.New(strings.NewReader(""), &out, &out)}
	screen.term.Width = 80
	screen.printSetup(labproc.Server{Source: labproc.Installed, Name: "consul"})
	err := screen.follow(t.Context(), func(context.Context) (wholelab.Record, error) { return record, nil })

	assert.Less(t, terminal.RowsOfLines(strings.Split(out.String(), "\n"), 80), 24, out.String())
	return tooltest.NewOutput(t, "lab parts", strings.Join(strings.Fields(out.String()), " ")), err
}

func TestLabParts_AnUnfinishedPartPlaysOnlyItsOwnScene(t *testing.T) {
	const yours, standIn, reference = wholelab.Yours, wholelab.StandIn, wholelab.Reference
	atParts(t)
	begin(t, wholelab.Kinds, true)
	begin(t, wholelab.Placement, false)
	firstThree := func(run *partsRun, scene wholelab.Part) []wholelab.Player {
		cast := run.cast(scene)
		return []wholelab.Player{cast[wholelab.Kinds], cast[wholelab.Placement], cast[wholelab.Lookup]}
	}

	run := castFor(t)
	assert.Equal(t, []wholelab.Player{yours, reference, reference}, firstThree(run, wholelab.Kinds))
	assert.Equal(t, []wholelab.Player{yours, yours, reference}, firstThree(run, wholelab.Placement))
	assert.Equal(t, []wholelab.Player{yours, reference, standIn}, firstThree(run, wholelab.Lookup))
	assert.False(t, run.runsTogether())

	run = castFor(t, "-without", "kinds")
	assert.Equal(t, []wholelab.Player{standIn, reference, reference}, firstThree(run, wholelab.Kinds))
	assert.Equal(t, []wholelab.Player{reference, yours, reference}, firstThree(run, wholelab.Placement))

	run = castFor(t, "-code", "solutions")
	assert.Equal(t, []wholelab.Player{reference, reference, reference}, firstThree(run, wholelab.Placement))

	for _, part := range wholelab.Parts[1:] {
		begin(t, part, true)
	}
	assert.True(t, castFor(t).runsTogether())
	assert.False(t, castFor(t, "-without", "lease").runsTogether())
}

func TestLabParts_NamesThePartThatFailed(t *testing.T) {
	atParts(t)
	begin(t, wholelab.Kinds, true)
	begin(t, wholelab.Lookup, false)
	crashAt := func(file string) wholelab.Record {
		return wholelab.Record{Crash: "n1 crashed at " + file + ".", Place: "chapters/chapter4/" + file}
	}

	for file, want := range map[string][]string{
		"04_lookup/lookup.go:1":     {"FAIL lookup yours a member crashed", "workshop test lookup"},
		"01_kinds/kinds.go:1":       {"workshop test kinds"},
		"06_failover/failover.go:1": {"not your code", "workshop test lookup"},
		"parts/member.go:1":         {"not your code", "workshop test lookup"},
	} {
		out, err := showParts(t, castFor(t, "lookup"), crashAt(file))
		require.ErrorIs(t, err, cli.ErrFailed)
		out.Has(file, "reference solution played Placement, Lease, Failover, Eviction and Wiring").Has(want...)
	}

	run := castFor(t)
	run.uncompiled = map[wholelab.Part]string{wholelab.Lookup: "# package\n" + strings.Repeat("lookup.go:1: undefined: oops\n", 10)}
	out, err := showParts(t, run, wholelab.Record{})
	require.ErrorIs(t, err, cli.ErrFailed)
	out.Has("FAIL lookup yours your code does not compile", "undefined: oops", "workshop test lookup")
}

func TestLabParts_AdviceKeepsTheFlags(t *testing.T) {
	atParts(t)
	run := castFor(t, "lease", "-code", "solutions", "-consul", "fake", "-without", "lease")

	out, err := showParts(t, run, wholelab.Record{Trouble: "Stuck."})
	require.ErrorIs(t, err, cli.ErrFailed)
	out.Has("not judged", "again go tool workshop lab parts lease -code solutions -consul fake -without lease")

}
