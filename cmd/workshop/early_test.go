package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// holdRaceCheck solves One with code whose check for data races waits until release is called, and then runs the statement.
func (l *student) holdRaceCheck(statement string) (release func()) {
	l.t.Helper()
	if testing.Short() {
		l.t.Skip("compiles and runs exercises")
	}
	skipWithoutDetector(l.t)
	gate, err := new(net.ListenConfig).Listen(l.t.Context(), "tcp", "127.0.0.1:0") // accepts nothing, so a read lasts until it closes
	require.NoError(l.t, err)
	release = func() { _ = gate.Close() }
	l.t.Cleanup(release)
	l.solve()
	fixture.Write(l.t, l.root, "chapters/chapter9/01_one/hold.go", `//go:build race

package one

import (
	"net"
	"sync"
)

var calls int

func init() {
	if gate, err := net.Dial("tcp", "`+gate.Addr().String()+`"); err == nil {
		_, _ = gate.Read(make([]byte, 1))
	}
	var callers sync.WaitGroup
	for range 2 {
		callers.Go(func() { `+statement+` })
	}
	callers.Wait()
}
`)
	return release
}

// watch starts the watch command. The function quit presses q, and waits for the command to succeed.
func (l *student) watch(args ...string) (screen *lines, press func(key string), quit func()) {
	ctx, cancel := context.WithTimeout(l.t.Context(), 5*time.Minute)
	l.t.Cleanup(cancel)
	keys, typed := io.Pipe()
	out, printed := io.Pipe()
	status := make(chan int, 1)
	go func() {
		status <- run(ctx, append([]string{"watch"}, args...), keys, printed, printed)
		_ = printed.Close()
	}()

	press = func(key string) { go fmt.Fprintln(typed, key) }
	return &lines{t: l.t, in: out}, press, func() {
		press("q")
		_, _ = io.Copy(io.Discard, out)
		assert.Zero(l.t, <-status)
	}
}

func (l *student) hasSavedPass(id string) bool {
	l.t.Helper()
	saved, err := progress.Open(l.root).Load()
	require.NoError(l.t, err)
	return saved.Exercises[id].Passed != ""
}

func TestWatch_ShowsAPassBeforeItIsSaved(t *testing.T) {
	l := workshop(t)
	release := l.holdRaceCheck("_ = calls")
	screen, press, quit := l.watch()
	screen.await("One: all 1 tests pass")
	screen.await("1 of 1 required steps done")
	screen.await("n next")
	assert.True(t, l.verdict().Passed, "the book shows the pass")

	press("n")
	screen.await("Two: 0 of 1 tests pass")
	assert.False(t, l.hasSavedPass("9.1"), "before the check")

	release()
	quit()
	assert.True(t, l.hasSavedPass("9.1"), "after the check")
}

func TestWatch_WithdrawsAPassWithADataRace(t *testing.T) {
	l := workshop(t)
	release := l.holdRaceCheck("calls++")
	screen, press, quit := l.watch()
	screen.await("n next")
	press("n")
	screen.await("Two: 0 of 1 tests pass")

	release()
	screen.await("The pass of One is withdrawn, because the race detector found a data race.")
	screen.await("hold.go:")
	screen.await("q quit")
	assert.False(t, l.verdict().Passed, "the book no longer shows the pass")

	fixture.Write(t, l.root, two, "package two\n\nfunc Do(int) error { return nil }\n")
	screen.await("One no longer passes.")
	quit()
	assert.False(t, l.hasSavedPass("9.1"))
}

func TestTryEarly_KeepsAPassOnlyWhileItsCodeStays(t *testing.T) {
	l := workshop(t)
	l.holdRaceCheck("_ = calls")
	a := clitest.App(t)
	e := a.Course.Exercises()[0]
	_, err := a.Runner.TryEarly(t.Context(), e)
	require.NoError(t, err)

	_, err = a.Runner.Try(t.Context(), e, suite.Options{Seed: 1})
	require.NoError(t, err)
	assert.Equal(t, e, a.Runner.Unconfirmed(), "after a replay")
	where, err := a.RoomPosition(e)
	require.NoError(t, err)
	assert.Equal(t, room.Working, where.State)

	fixture.Write(t, l.root, one, fixture.Read(t, l.root, one)+"\nvar more int\n")
	assert.Nil(t, a.Runner.Unconfirmed(), "after an edit")
	assert.False(t, a.Tracker.HasPassed(e))
}

func TestRaceCheck_SavesNoPassThatBuildsOnAnEarlyOne(t *testing.T) {
	for name, finish := range map[string]func(t *testing.T, rn *runner.Runner, part, whole *course.Exercise){
		"the part runs again": func(t *testing.T, rn *runner.Runner, part, whole *course.Exercise) {
			_, err := rn.TryEarly(t.Context(), part)
			require.NoError(t, err)
			for _, e := range []*course.Exercise{part, whole} {
				require.Equal(t, e, rn.Unconfirmed())
				_, err := rn.Confirm(t.Context(), e)
				require.NoError(t, err)
				assert.False(t, rn.IsUnsettled(e))
			}
		},
		"a key tests the whole": func(t *testing.T, rn *runner.Runner, _, whole *course.Exercise) {
			_, err := rn.Try(t.Context(), whole, suite.Options{})
			require.NoError(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := workshop(t)
			l.holdRaceCheck("calls++")()
			l.replace("chapters/chapter9/exercises.json", `"id": "9.2",`, `"id": "9.2", "runs": ["9.1"],`)
			fixture.Write(t, l.root, two, fixture.Read(t, l.root, "solutions/chapter9/02_two/two.go"))
			a := clitest.App(t)
			both := a.Course.Exercises()
			for _, e := range both {
				v, err := a.Runner.TryEarly(t.Context(), e)
				require.NoError(t, err)
				require.True(t, v.IsEarly)
			}

			finish(t, a.Runner, both[0], both[1])
			assert.False(t, l.hasSavedPass("9.1"))
			assert.False(t, l.hasSavedPass("9.2"))
			assert.False(t, l.verdict().Passed, "the book no longer shows the part's pass")
		})
	}
}

func TestRaceCheck_BlamesNoExerciseForAnUncheckedPart(t *testing.T) {
	l := workshop(t)
	l.holdRaceCheck("calls++")()
	l.replace("chapters/chapter9/exercises.json", `"id": "9.2",`, `"id": "9.2", "parts": ["9.1"],`)
	fixture.Write(t, l.root, two, "package two\n\nimport one \"github.com/protocluster/workshop/chapters/chapter9/01_one\"\n\nvar Do = one.Do\n")
	a := clitest.App(t)
	part, whole := a.Course.Exercises()[0], a.Course.Exercises()[1]
	_, err := a.Runner.TryEarly(t.Context(), part)
	require.NoError(t, err)

	v, err := a.Runner.Try(t.Context(), whole, suite.Options{}) // as the key t does
	require.NoError(t, err)
	assert.Equal(t, "all 1 tests pass", v.Summary())
	assert.True(t, l.hasSavedPass("9.2"))
}

// passEarlyAndQuit leaves an early pass of One behind, as Ctrl-C does.
func (l *student) passEarlyAndQuit(statement string) {
	l.t.Helper()
	l.holdRaceCheck(statement)()
	a := clitest.App(l.t)
	v, err := a.Runner.TryEarly(l.t.Context(), a.Course.Exercises()[0])
	require.NoError(l.t, err)
	require.True(l.t, v.IsEarly)
}

func TestEarlyPass_OutlivesItsWatch(t *testing.T) {
	l := workshop(t)
	l.passEarlyAndQuit("_ = calls")
	l.run(0, "", "list").Has("done     One", "Not yet checked for data races: One.")
	l.run(0, "", "next").Has("1 of 1 required steps done")
	assert.False(t, l.hasSavedPass("9.1"))

	screen, _, quit := l.watch("9.2")
	screen.await("q quit")
	quit()
	assert.True(t, l.hasSavedPass("9.1"), "the next watch checks it")
	l.run(0, "", "list").Excludes("Not yet checked")
}

func TestEarlyPass_DoesNotPassItsChapter(t *testing.T) {
	l := workshop(t)
	l.passEarlyAndQuit("calls++")
	l.run(1, "", "test", "chapter9").Has("data race")
	l.run(0, "", "list").Excludes("done", "Not yet checked")
}

func TestEarlyPass_EndsWithAReset(t *testing.T) {
	l := workshop(t)
	l.passEarlyAndQuit("_ = calls")
	l.run(0, "y\n", "reset", "9.1")
	l.run(0, "", "list").Excludes("done", "changed")
}
