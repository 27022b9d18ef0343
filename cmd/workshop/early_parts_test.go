package main

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// workshopWithAPart makes One a part of Two, and solves Two with code that calls One concurrently.
func workshopWithAPart(t *testing.T) *student {
	t.Helper()
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	skipWithoutDetector(t)
	l := workshop(t)
	l.replace("chapters/chapter9/exercises.json", `"id": "9.2",`, `"id": "9.2", "parts": ["9.1"],`)
	fixture.Write(t, l.root, two, `package two

import (
	"sync"

	one "github.com/protocluster/workshop/chapters/chapter9/01_one"
)

func Do(n int) error {
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() { _ = one.Do(n) })
	}
	all.Wait()
	return one.Do(n)
}
`)
	return l
}

// solveWith solves One with code that also runs the statement, which may use the variable total.
func (l *student) solveWith(statement string) {
	l.t.Helper()
	l.solve()
	l.replace(one, "func Do(", "func do(")
	fixture.Write(l.t, l.root, one, fixture.Read(l.t, l.root, one)+"\nvar total int\n\nfunc Do(n int) error {\n"+statement+"\nreturn do(n)\n}\n")
}

// passPartEarly returns an app in which One has passed early.
func passPartEarly(t *testing.T) (a *cli.App, part, whole *course.Exercise) {
	t.Helper()
	a = clitest.App(t)
	part, whole = a.Course.Exercises()[0], a.Course.Exercises()[1]
	v, err := a.Runner.TryEarly(t.Context(), part)
	require.NoError(t, err)
	require.True(t, v.IsEarly)
	return a, part, whole
}

func TestEarlyPart_CannotWithdrawASavedPass(t *testing.T) {
	l := workshopWithAPart(t)
	l.run(0, "", "test", "9.2")
	l.solveWith("crashInTwo()")
	fixture.Write(t, l.root, "chapters/chapter9/01_one/crash.go", `package one

import (
	"os"
	"strings"
)

func crashInTwo() {
	if dir, _ := os.Getwd(); strings.HasSuffix(dir, "two") {
		seen := map[int]int{}
		go func() { for { seen[0]++ } }()
		for { seen[1]++ }
	}
}
`)
	a, _, whole := passPartEarly(t)
	before, err := a.Tracker.Store.Load()
	require.NoError(t, err)

	v, err := a.Runner.TryEarly(t.Context(), whole)
	require.NoError(t, err)
	assert.Equal(t, report.Crashed, v.Kind)
	after, err := a.Tracker.Store.Load()
	require.NoError(t, err)
	assert.Equal(t, before, after)
}

func TestEarlyPart_RechecksAPassWithItsStandIn(t *testing.T) {
	l := workshopWithAPart(t)
	l.solveWith("total++") // only the tests of Two find this race
	a, part, whole := passPartEarly(t)
	v, err := a.Runner.Try(t.Context(), whole, suite.Options{}) // as the key t does
	require.NoError(t, err)
	assert.Equal(t, []*course.Exercise{part}, v.StandIns)
	assert.True(t, a.Tracker.StillPasses(whole), "before the part's pass is saved")

	_, err = a.Runner.Confirm(t.Context(), part)
	require.NoError(t, err)
	assert.False(t, a.Tracker.StillPasses(whole), "after the part's pass is saved")
	l.run(1, "", "test", "9.2").Has("Two goroutines accessed the same memory")
}

func TestWatch_RechecksAPassWithAStandIn(t *testing.T) {
	l := workshopWithAPart(t)
	l.solveWith("total++")
	l.run(0, "", "test", "9.2")
	screen, _, quit := l.watch("9.1")
	screen.await("The pass of Two is withdrawn, because the race detector found a data race.")
	quit()
}

func TestWatch_RechecksAPassWithAStandInBeforeItQuits(t *testing.T) {
	l := workshopWithAPart(t)
	l.solveWith("total++")
	l.run(0, "", "test", "9.2")
	l.run(0, "q\n", "watch", "9.1").Has("The pass of Two is withdrawn")
}

func TestConfirm_StartsOverIfAPartIsWithdrawn(t *testing.T) {
	l := workshopWithAPart(t)
	l.holdRaceCheck("calls++")()
	a, part, whole := passPartEarly(t)
	v, err := a.Runner.TryEarly(t.Context(), whole)
	require.NoError(t, err)
	assert.Empty(t, v.StandIns)

	_, err = a.Runner.Confirm(t.Context(), part)
	require.NoError(t, err)
	v, err = a.Runner.Confirm(t.Context(), whole)
	require.NoError(t, err)
	assert.Equal(t, []*course.Exercise{part}, v.StandIns)
	assert.True(t, l.hasSavedPass("9.2"))
}

func TestEarlyPart_OutlastsACanceledRun(t *testing.T) {
	l := workshop(t)
	l.holdRaceCheck("_ = calls") // a run that waited for the part's check would hang
	l.replace("chapters/chapter9/exercises.json", `"id": "9.2",`, `"id": "9.2", "runs": ["9.1"],`)
	a, part, whole := passPartEarly(t)
	for range 2 {
		v, err := a.Runner.TryEarly(t.Context(), whole)
		require.NoError(t, err)
		require.False(t, v.Counts())
	}

	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := a.Runner.Grade(canceled, []*course.Exercise{part}, "") // as a final run of the whole does
	require.ErrorIs(t, err, context.Canceled)
	_, err = a.Runner.TryEarly(canceled, part)
	require.ErrorIs(t, err, context.Canceled)
	assert.True(t, a.Tracker.HasPassed(part))
	assert.Equal(t, part, a.Runner.Unconfirmed())
}

func TestWatch_ReportsAPartThatBreaksAPassedWhole(t *testing.T) {
	l := workshopWithAPart(t)
	l.solveWith("if err := inTwo(); err != nil { return err }")
	fixture.Write(t, l.root, "chapters/chapter9/01_one/x.go", `package one

import (
	"os"
	"strings"
)

func inTwo() error {
	if dir, _ := os.Getwd(); strings.HasSuffix(dir, "two") {
		return os.ErrInvalid
	}
	return nil
}
`)
	l.run(0, "", "test", "9.2")
	l.run(0, "q\n", "watch", "9.1").Has("Two has passed before, but its tests no longer pass")
	assert.True(t, l.hasSavedPass("9.2"), "its own code has not changed")
}
