package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

func TestChapter_NeedsOnlyRequiredExercises(t *testing.T) {
	variation(t)
	l := workshop(t)
	l.run(1, "", "test", "chapter9").Has("Compiling", "todo  One", "not started (optional)", "The first failure is in One",
		"Not implemented yet", "go tool workshop watch one")
	l.run(2, "", "test", "9", "-run", "Do").Has("-run needs one exercise")
	l.solve()
	l.run(0, "", "test", "9").Has("ok    One", "todo  Two", "All required exercises pass", "workshop diff one", "solutions/chapter9/")
	l.run(0, "", "list").Has("done     One")

	fixture.Write(t, l.root, two, "package two\n")
	l.run(0, "", "test", "9").Has("FAIL  Two", "build failed (optional)", "go tool workshop test two")
	fixture.Write(t, l.root, "exercises_test/chapter9/01_one/more_test.go", "package one_test\n")
	l.run(1, "", "test", "9").Has("the tests were modified", "Move more_test.go elsewhere")
}

func TestChapter_RerunsOnlyWhatChanged(t *testing.T) {
	variation(t)
	const skipped, imported = "unchanged since it passed", "chapters/limit/limit.go"
	l := workshop(t)
	l.solve()
	l.replace(one, "package one\n", "package one\n\nimport \"github.com/protocluster/workshop/chapters/limit\"\n")
	l.replace(one, "n < 0", "n < limit.Min")
	fixture.Write(t, l.root, imported, "package limit\n\nconst Min = 0\n")
	l.run(0, "", "test", "-seeds=1", "9")
	l.run(0, "", "test", "9").Excludes(skipped)
	l.run(0, "", "test", "9").Has(skipped)
	l.run(0, "", "test", "-seeds=1", "9").Excludes(skipped)
	l.replace(imported, "0", "-5")
	l.run(1, "", "test", "9").Has("FAIL  One")
}

func TestChapter_LabWaitsForItsExercises(t *testing.T) {
	variation(t)
	l := workshop(t)
	tests := []string{"TestDo_RejectsNegative"}
	fixture.Manifest(t, l.root, []fixture.Exercise{
		{ID: "9.1", Dir: "01_one", Title: "One", Objective: "o", Minutes: 1, Level: "core", Tests: tests},
		{ID: "9.2", Dir: "02_two", Title: "Two", Objective: "o", Minutes: 1, Level: "lab", Tests: tests},
	})
	l.replace(two, `todo.Error("9.2")`, `todo.Error("8.1")`)
	l.run(1, "", "test", "9").Has("builds on 8.1").Excludes("FAIL")
}

func TestNext_LeadsToAnIntroductionThatWasPassedOver(t *testing.T) {
	l := workshop(t)
	tests := []string{"TestDo_RejectsNegative"}
	fixture.Manifest(t, l.root, []fixture.Exercise{
		{ID: "9.0", Dir: "00_zero", Title: "Zero", Objective: "o", Minutes: 1, Level: "core", Tests: tests},
		{ID: "9.1", Dir: "01_one", Title: "One", Objective: "o", Minutes: 1, Level: "core", Tests: tests},
	})
	const zero = "chapters/chapter9/00_zero/zero.go"
	fixture.Write(t, l.root, zero, "package zero\n")
	fixture.Write(t, l.root, "exercises_test/testdata/stubs/chapter9/00_zero/zero.go.txt", "package zero\n")
	l.run(0, "", "next").IsOn("9.0")
	l.solve()
	l.run(0, "", "next").IsOn("9.0")
}

// The two stages build package one. The first requires Do to reject -1, and the second 100.
func TestProject_StagesShareOnePackage(t *testing.T) {
	variation(t)
	const (
		project = "chapters/chapter9/one/one.go"
		before  = "solutions/chapter9/01_one/"
	)
	l := workshop(t)
	first := fixture.Read(t, l.root, "solutions/chapter9/01_one/one.go")
	final := strings.Replace(first, "n < 0", "n < 0 || n > 99", 1)
	test := strings.Replace(fixture.Read(t, l.root, "exercises_test/chapter9/01_one/one_test.go"), "01_one", "one", 1)
	manifest := strings.NewReplacer(`"title": "Nine"`, `"title": "Nine", "project": "one"`, `"stretch"`,
		`"core", "before": "example-misconception"`).Replace(fixture.Read(t, l.root, "chapters/chapter9/"+course.Contents))
	require.NoError(t, os.RemoveAll("exercises_test/testdata/wrong/chapter9/02_two/example-misconception"))
	for name, text := range map[string]string{
		"chapters/chapter9/" + course.Contents:       manifest,
		project:                                      fixture.Read(t, l.root, one),
		"solutions/chapter9/one/one.go":              final,
		"exercises_test/chapter9/01_one/one_test.go": test,
		"exercises_test/chapter9/02_two/two_test.go": strings.ReplaceAll(test, "Do(-1)", "Do(100)"),
	} {
		fixture.Write(t, l.root, name, text)
	}
	l.run(0, "", "author", "stubs", "-compatible")
	l.run(0, "", "verify", "-wrong", "-solutions").Has("2 incorrect solutions")
	fixture.Write(t, l.root, "exercises_test/testdata/right/chapter9/01_one/enough/one.go", first)
	fixture.Write(t, l.root, "exercises_test/testdata/right/chapter9/02_two/behind/one.go", first)
	l.run(1, "", "verify", "-right").Has("behind fails 9.2").Excludes("enough")
	l.run(0, "", "diff", "-yes", "9.1").Has("n < 0 {").Excludes("n > 99")
	l.run(1, "", "test", "9").Has("builds on One")

	fixture.Write(t, l.root, project, first)
	l.run(0, "", "test").Has("One: all", "solutions/chapter9/01_one/", "write  chapters/chapter9/one/").IsOn("9.2")
	fixture.Write(t, l.root, project, strings.Replace(first, "n < 0", "n > 99", 1))
	l.run(0, "", "list").Has("done     One").Excludes("started")
	l.run(1, "", "test").Has("Two: all", "The earlier stage One fails")
	l.run(0, "", "next").IsOn("9.1")

	l.run(2, "", "catchup", "9.1").Has("has no earlier stages")
	l.run(0, "n\n", "catchup", "9.2").Has("Canceled.")
	l.run(0, "y\n", "catchup", "9.2").Has("Your code was saved in", "has the solution to One")
	require.Equal(t, first, fixture.Read(t, l.root, project))
	l.run(0, "", "catchup", "9.2").Excludes("[y/N]")
	l.run(0, "", "next").IsOn("9.2")
	l.run(0, "", "test", "9.1")

	l.run(0, "y\n", "reset", "9.1").Has("the project of all stages")
	l.run(0, "", "list").Excludes("done")
	fixture.Write(t, l.root, "solutions/chapter9/01_one/one.go",
		fixture.Read(t, l.root, "exercises_test/testdata/wrong/chapter9/01_one/example-misconception/one.go"))
	l.run(1, "", "verify", "-wrong", "9.2").Has("must pass the earlier stages")
}

// getWrong writes an incorrect solution to the exercise in dir, such as 01_one.
func (l *student) getWrong(dir string) {
	l.t.Helper()
	file := "/" + dir[len("01_"):] + ".go"
	wrong := fixture.Read(l.t, l.root, "exercises_test/testdata/wrong/chapter9/"+dir+"/example-misconception"+file)
	fixture.Write(l.t, l.root, "chapters/chapter9/"+dir+file, wrong)
}

func TestChapter_ExplainsWhatTheLearnerIsWorkingOn(t *testing.T) {
	variation(t)
	l := classroom(t)
	l.followShort()
	l.getWrong("02_two") // which the agenda leaves out
	l.run(1, "", "test", "9").Has("todo  one", "You are working on two.", "Do accepted a negative number.")
	l.getWrong("03_three")
	l.run(1, "", "test", "9").Has("You are working on three.")
	l.getWrong("05_five")
	l.run(1, "", "test", "9").Has("You are working on five.")
	l.run(1, "", "test", "9").Has("You are working on five.", "workshop watch five")
}

func TestChapter_FinishedAgendaExcusesNoStartedExercise(t *testing.T) {
	variation(t)
	l := classroom(t)
	l.followShort()
	plan(t, l.root, "5 | Exercise one")
	l.solve()
	l.getWrong("03_three")
	for range 2 { // the first run finishes the agenda
		l.run(1, "", "test", "9").Has("Your agenda is short.", "Do accepted a negative number.", "workshop watch three")
	}
	l.run(0, "", "next").IsOn("9.3").Excludes("finished the agenda")
}
