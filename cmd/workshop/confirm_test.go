package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
)

// editDuringRaceCheck solves One with code whose first check for data races appends text to its own source.
func (l *student) editDuringRaceCheck(text string) {
	l.t.Helper()
	l.holdRaceCheck("_ = calls")()
	l.editDuringRun("race", text)
}

// editDuringRun makes the first run of One that satisfies the build constraint append text to One's source.
func (l *student) editDuringRun(constraint, text string) {
	l.t.Helper()
	fixture.Write(l.t, l.root, "chapters/chapter9/01_one/edit.go", `//go:build `+constraint+`

package one

import "os"

func init() {
	const file = "../../../`+one+`"
	if os.Mkdir("../../../edited", 0o700) == nil {
		source, _ := os.ReadFile(file)
		_ = os.WriteFile(file, append(source, "\n`+text+`\n"...), 0o600)
	}
}
`)
}

func TestRaceCheck_SavesNoPassUnlessItBuilds(t *testing.T) {
	l := workshop(t)
	l.holdRaceCheck("undefined()")
	l.run(0, "q\n", "watch", "9.1").Has("all 1 tests pass", "no verdict on One", "undefined")
	l.run(1, "", "test", "9.1").Has("no verdict on One", "undefined")
	l.run(0, "", "report").Has("0 of 2 solved")
	assert.False(t, l.hasSavedPass("9.1"))
}

func TestRaceCheck_SavesNoPassIfTheCodeChanges(t *testing.T) {
	for name, check := range map[string]func(l *student){
		"watch": func(l *student) {
			a := clitest.App(l.t)
			e := a.Course.Exercises()[0]
			_, err := a.Runner.TryEarly(l.t.Context(), e)
			require.NoError(l.t, err)
			_, err = a.Runner.Confirm(l.t.Context(), e)
			require.ErrorContains(l.t, err, "changed")
			assert.Nil(l.t, a.Runner.Unconfirmed())
			assert.True(l.t, a.Runner.IsUnsettled(e), "watch tests it again before it quits")
		},
		"test":   func(l *student) { l.run(1, "", "test", "9.1").Has("no verdict on One", "changed") },
		"report": func(l *student) { l.run(0, "", "report").Has("0 of 2 solved") },
	} {
		t.Run(name, func(t *testing.T) {
			l := workshop(t)
			l.editDuringRaceCheck("var more int")
			check(l)
			assert.False(t, l.hasSavedPass("9.1"))
		})
	}
}

// Watch doesn't count a new comment as a save, but the comment is an input of the tests.
func TestWatch_TestsAgainIfAnInputChangesDuringTheRaceCheck(t *testing.T) {
	l := workshop(t)
	l.editDuringRaceCheck("// A comment.")
	screen, _, quit := l.watch("9.1")
	screen.await("n next")
	screen.await("One: all 1 tests pass")
	quit()
	assert.DirExists(t, filepath.Join(l.root, "edited"))
	assert.True(t, l.hasSavedPass("9.1"))
}

func TestWatch_SavesAPassIfACommentIsAddedDuringTheLastCheck(t *testing.T) {
	l := workshop(t)
	release := l.holdRaceCheck("_ = calls")
	screen, press, quit := l.watch("9.1")
	screen.await("q quit")
	press("q")
	screen.await("still has to be checked")
	fixture.Write(t, l.root, one, fixture.Read(t, l.root, one)+"\n// A comment.\n")
	release()
	quit()
	assert.True(t, l.hasSavedPass("9.1"))
}

func TestRaceCheck_BlamesABrokenBuildOnASaveDuringTheRun(t *testing.T) {
	l := workshop(t)
	l.holdRaceCheck("_ = calls")()
	l.editDuringRun("!race", "func half(")
	l.run(1, "", "test", "9.1").Has("no verdict on One", "changed").Excludes("detector")
}

func TestRaceCheck_IsSkippedIfTheDetectorDoesNotBuild(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	t.Setenv("CGO_ENABLED", "1")
	t.Setenv("CC", "go") // a program that exists everywhere, and compiles no C
	l.run(0, "", "start").Has("No C compiler was found")
	l.solve()
	l.run(0, "", "test", "9.1").Has("all 1 tests pass", "Not checked for data races")

	require.NoError(t, progress.Open(l.root).Update("9.1", func(r *progress.Record) { r.Passed, r.Tests = "old", "old" }))
	l.run(0, "", "list").Has("Rechecking", "done     One")
	l.run(0, "", "list").Has("done     One").Excludes("Rechecking")
}

func TestRaceCheck_ARaceCancelsASavedPassAndAllowsNoEarlyOne(t *testing.T) {
	for command, status := range map[string]int{"test 9.1": 1, "report": 0} {
		t.Run(command, func(t *testing.T) {
			l := workshop(t)
			l.holdRaceCheck("calls++")()
			a := clitest.App(t)
			e := a.Course.Exercises()[0]
			now, err := learner.TakeFingerprints(e)
			require.NoError(t, err)
			a.Tracker.Update(e, func(r *progress.Record) { // the detector has missed the race once
				learner.RecordPass(r, e, now.Code, false)
				r.Tests, r.Recent = now.Tests, false
			})

			l.run(status, "", strings.Fields(command)...).Has("Two goroutines accessed the same memory")
			assert.False(t, a.Tracker.HasPassed(e))
			saved, err := a.Tracker.Progress()
			require.NoError(t, err)
			assert.True(t, new(saved.Exercises[e.ID]).PassedInEarlierCourse(), "the exercise still waives others")

			v, err := a.Runner.TryEarly(t.Context(), e)
			require.NoError(t, err)
			assert.Equal(t, "data race", v.Summary())
		})
	}
}

func TestWatch_TellsTheRoomOfAPassWithoutMovingTheLearnerBack(t *testing.T) {
	l := workshop(t)
	release := l.holdRaceCheck("_ = calls")
	i := instruct(t, l.root)
	l.run(0, "", "join", "-seat=12", i.word, i.address())
	screen, press, quit := l.watch()
	screen.await("n next")
	press("n")
	screen.await("Two: 0 of 1 tests pass")
	release()
	quit()
	i.sees(`id="at-9.2"`)

	atOne := room.Where{Exercise: "9.1", State: room.Working}
	for range 2 { // the page counts the passes of the exercise that most learners are on
		_, err := room.NewClient(nil).Join(t.Context(), t.TempDir(), i.word, i.address(), "", atOne)
		require.NoError(t, err)
	}
	i.sees("Most learners are on One. Finished: 1 of 3.")
}

func TestWatch_SaysThatAFinishedAgendaIsStillBeingChecked(t *testing.T) {
	l := workshop(t)
	release := l.holdRaceCheck("_ = calls")
	require.NoError(t, progress.Open(l.root).Change(func(p *progress.Progress) { p.Agenda.Name, p.Agenda.IDs = "short", []string{"9.1"} }))
	screen, press, quit := l.watch("9.1")
	screen.await("You've finished the agenda")
	screen.await("still being checked for data races")
	press("n")
	screen.await("still being checked for data races")
	release()
	screen.await("Your passes have been checked.")
	quit()
}
