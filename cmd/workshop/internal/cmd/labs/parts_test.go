package labs

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/code"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

// atParts changes to a copy of the course in which the eight parts are stubs.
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
		a.Tracker.Update(e, func(r *progress.Record) { r.Passed, r.Tests, r.Recent, r.Edition = mark, tests, true, course.Edition })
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
	maxRows := 23 // watch adds a row
	if run.hasEnding() {
		maxRows = 25 // in a terminal, the last row is a prompt without a newline, and the live cluster follows
	}
	var out strings.Builder
	screen := partsScreen{partsRun: run, term: terminal.New(strings.NewReader(""), &out, &out)}
	screen.term.Width = 80
	screen.printSetup(labproc.Server{Source: labproc.Fake})
	lines, err := screen.follow(t.Context(), func(context.Context) (wholelab.Record, error) { return record, nil })
	require.NoError(t, err)
	err = screen.conclude(lines)

	assert.Less(t, terminal.RowsOf(out.String(), 80), maxRows, out.String())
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
		out.Has(file, "reference solution played Placement, Lease, Failover, Eviction, Wiring and Wallet").Has(want...)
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

// delayedRequest returns a record that has the 11 steps of a request, and a stall that leaves some scenes unjudged.
func delayedRequest() wholelab.Record {
	r := wholelab.Record{Phases: []wholelab.Phase{{Name: wholelab.Trial, Target: "n1"}}}
	r.Events = wholelab.Events{{Kind: wholewire.Stalled, Member: "n2", At: time.Now(), Length: time.Second}}
	for i := range 11 {
		r.Events = append(r.Events, wholewire.Event{Kind: wholewire.Traced, Member: "n1", Function: fmt.Sprint("step", i)})
	}
	return r
}

func TestLabParts_OnlyAFailureWithholdsTheEnding(t *testing.T) {
	atParts(t)
	for _, part := range wholelab.Parts {
		begin(t, part, true)
	}
	run := castFor(t)

	out, err := showParts(t, run, delayedRequest())
	require.ErrorIs(t, err, cli.ErrFailed)
	out.Has("lease yours not judged: the machine held n2 up for 1.0 s", "All eight parts are yours", "step10", "again")

	assert.True(t, run.reachesEnding(partLines{wholelab.Lease: labproc.NotJudged(""), wholelab.Request: labproc.NotJudged("")}))
	assert.False(t, run.reachesEnding(partLines{wholelab.Lease: labproc.NotJudged(""), wholelab.Wiring: {Outcome: labproc.Failed}}))
	assert.False(t, castFor(t, "wiring").reachesEnding(partLines{wholelab.Wiring: {Outcome: labproc.Passed}}))
}

func TestLabParts_TheReferencePlaysThePartsThatAreOffTheRoute(t *testing.T) {
	atParts(t)
	for _, part := range wholelab.Parts[:6] {
		begin(t, part, true)
	}
	a := clitest.App(t)

	for _, tt := range []struct {
		name, agenda   string
		edition        int // in which Eviction passed
		wiring, wallet wholelab.Player
	}{
		{"required", "", course.Edition, wholelab.StandIn, wholelab.StandIn},
		{"waived, but taken by the class", "4.7 4.20", 0, wholelab.StandIn, wholelab.Reference},
		{"waived", "", 0, wholelab.Reference, wholelab.StandIn},
		{"not on the agenda", "4.7", course.Edition, wholelab.Reference, wholelab.Reference},
	} {
		require.NoError(t, a.Tracker.Store.Change(func(p *progress.Progress) {
			eviction := p.Exercises["4.7"]
			eviction.Edition = tt.edition
			p.Exercises["4.7"], p.Agenda.IDs = eviction, strings.Fields(tt.agenda)
		}))
		run := castFor(t)
		assert.Equal(t, tt.wiring, run.own[wholelab.Wiring], tt.name)
		assert.Equal(t, tt.wallet, run.own[wholelab.Wallet], tt.name)
		assert.Equal(t, tt.wiring == wholelab.Reference && tt.wallet == wholelab.Reference, run.hasEnding(), tt.name)
	}

	run := castFor(t)
	out, _ := showParts(t, run, delayedRequest()) // fails, because of the delay
	out.Has("wiring reference", "wallet reference", "Your parts ran with our Wiring and Wallet.").Excludes("All eight")

	lines := partLines{}
	for _, part := range wholelab.Parts {
		lines[part] = labproc.Line{Outcome: labproc.Passed}
	}
	run.record(a.Tracker, lines)
	p, err := a.Tracker.Progress()
	require.NoError(t, err)
	assert.True(t, p.Exercises["4.7"].RanLab)
	assert.NotContains(t, p.Lines, "4.20")

	begin(t, wholelab.Wiring, false)
	assert.Equal(t, wholelab.Yours, castFor(t).own[wholelab.Wiring])
}

func TestLabParts_RecordsTheJudgedLinesOfYourCode(t *testing.T) {
	atParts(t)
	a := clitest.App(t)
	passed := labproc.Line{Outcome: labproc.Passed, Summary: "fine"}
	lines := partLines{wholelab.Kinds: passed, wholelab.Lookup: labproc.NotJudged(""), wholelab.Lease: passed}

	castFor(t, "-code", "solutions").record(a.Tracker, partLines{wholelab.Wiring: passed})
	run := castFor(t, "-without", "lease")
	run.record(a.Tracker, lines)

	at, err := a.Tracker.Position()
	require.NoError(t, err)
	assert.Equal(t, []string{run.exercises[wholelab.Kinds].ID}, slices.Collect(maps.Keys(at.Lines)))
}
