package main

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// The race detector needs a C compiler.
func TestLearner_WithoutRaceDetector(t *testing.T) {
	variation(t)
	l := workshop(t)
	there := runner.NewDetector(t.Context()).IsEnabled()
	t.Setenv("CGO_ENABLED", "0")
	l.run(0, "", "start").Has("No C compiler was found")
	l.solve()
	l.run(0, "", "test").Has("all 1 tests pass", "Not checked for data races", "Install gcc")
	l.run(0, "", "list").Has("done     One")
	if there {
		t.Setenv("CGO_ENABLED", "1")
		l.run(0, "", "list").Has("> changed  One")
		l.run(0, "", "test", "9.1").Has("all 1 tests pass").Excludes("Not checked")
		l.run(0, "", "list").Has("done     One")
	}
}

func TestCurrent_SkipsOptionalExercise(t *testing.T) {
	l := workshop(t)
	exercises := []fixture.Exercise{
		{ID: "9.1", Dir: "01_one", Title: "One", Objective: "The first.", Minutes: 10, Level: "stretch", Tests: []string{"TestDo_RejectsNegative"}},
		{ID: "9.2", Dir: "02_two", Title: "Two", Objective: "The second.", Minutes: 20, Level: "core", Tests: []string{"TestDo_RejectsNegative"}},
	}
	fixture.Manifest(t, l.root, exercises)
	l.run(0, "", "next").Has("You are on Two", "Optional, now or later:", "go tool workshop watch one")
	l.solve()
	l.run(0, "", "next").Has("You are on One", "go tool workshop watch two (the next required step)")
	fixture.Write(t, l.root, two, fixture.Read(t, l.root, two)+"\nvar begun int\n")
	l.run(0, "", "next").Has("You are on Two").Excludes("skip  ", "Optional")
}

// A lab's status depends only on the exercises that it imports, not on its whole chapter.
func TestCurrent_LabDependsOnImports(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	tests := []string{"TestDo_RejectsNegative"}
	fixture.Manifest(t, l.root, []fixture.Exercise{
		{ID: "9.1", Dir: "01_one", Title: "One", Objective: "The first.", Minutes: 10, Level: "lab", Tests: tests},
		{ID: "9.2", Dir: "02_two", Title: "Two", Objective: "The second.", Minutes: 20, Level: "core", Tests: tests},
		{ID: "9.3", Dir: "03_piece", Title: "Piece", Objective: "A part.", Minutes: 20, Level: "core", Tests: tests},
	})
	const piece = "chapters/chapter9/03_piece/piece.go"
	fixture.Write(t, l.root, "exercises_test/testdata/stubs/chapter9/03_piece/piece.go.txt", "package piece\n")
	fixture.Write(t, l.root, piece, "package piece\n")
	fixture.Write(t, l.root, "chapters/chapter9/01_one/uses/uses.go",
		"package uses\n\nimport _ \"github.com/protocluster/workshop/chapters/chapter9/03_piece\"\n")
	l.solve()
	l.run(0, "", "test", "9.1").Has("all 1 tests pass")
	a, err := cli.NewApp(t.Context(), terminal.New(strings.NewReader(""), io.Discard, io.Discard))
	require.NoError(t, err)
	lab, other := a.Course.Exercises()[0], a.Course.Exercises()[1]
	before, err := learner.TakeSnapshot(a.Course.Exercises())
	require.NoError(t, err)

	fixture.Write(t, l.root, two, fixture.Read(t, l.root, two)+"\nvar begun int\n")
	l.run(0, "", "next").IsOn("9.2")
	now, err := learner.TakeSnapshot(a.Course.Exercises())
	require.NoError(t, err)
	assert.Equal(t, []*course.Exercise{other}, now.ChangedSince(before, a.Course.Exercises()))

	fixture.Write(t, l.root, piece, "package piece\n\nvar more int\n")
	l.run(0, "", "list").Has("changed  One")
	later, err := learner.TakeSnapshot(a.Course.Exercises())
	require.NoError(t, err)
	assert.Contains(t, later.ChangedSince(now, a.Course.Exercises()), lab)
}

func TestCourse_IsCompleteWithoutOptionalExercise(t *testing.T) {
	variation(t)
	l := workshop(t)
	fixture.Manifest(t, l.root, []fixture.Exercise{
		{ID: "9.1", Dir: "01_one", Title: "One", Objective: "The first.", Minutes: 10, Level: "core", Tests: []string{"TestDo_RejectsNegative"}},
		{ID: "9.2", Dir: "02_two", Title: "Two", Objective: "The second.", Minutes: 20, Level: "stretch", Tests: []string{"TestDo_RejectsNegative"}},
	})
	l.run(0, "", "next").IsOn("9.1").Excludes("finished")
	l.solve()
	l.run(0, "", "test", "9.1").Has("You've finished the workshop!", "What remains is optional.").IsOn("9.2")
	l.run(0, "", "next").Has("You've finished the workshop!").IsOn("9.2")
}
