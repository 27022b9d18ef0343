package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

// classroom creates a workshop with the exercises 9.1 to 9.5, and the agenda "short" with 9.1, 9.3 and 9.5.
func classroom(t *testing.T) *student {
	t.Helper()
	l := workshop(t)
	var exercises []fixture.Exercise
	for i, name := range []string{"one", "two", "three", "four", "five"} {
		exercises = append(exercises, fixture.Exercise{ID: fmt.Sprint("9.", i+1), Dir: fmt.Sprintf("%02d_%s", i+1, name),
			Title: name, Objective: "o", Minutes: 1, Level: "core", Tests: []string{"TestDo_RejectsNegative"}, Draft: true})
	}
	fixture.Manifest(t, l.root, exercises)
	for i := range exercises {
		if exercises[i].Draft = false; i >= 2 {
			l.run(0, "", "author", "new", exercises[i].ID)
		}
	}
	fixture.Manifest(t, l.root, exercises)
	l.run(0, "", "author", "stubs")
	fixture.Write(t, l.root, agenda.Guide,
		"### Short (3 minutes)\r\n| 0:00 | 1 | Exercise 9.1 |\r\n| 0:01 | 1 | Exercise 9.3 |\r\n| 0:02 | 1 | Exercise 9.5 |\r\n")
	return l
}

// pass solves and tests an exercise.
func (l *student) pass(id string) tooltest.Output {
	l.t.Helper()
	c, err := course.Load(l.root)
	require.NoError(l.t, err)
	e, err := c.Exercise(id)
	require.NoError(l.t, err)
	fixture.Write(l.t, l.root, e.MainFile(e.LearnerDir()), fixture.Read(l.t, l.root, e.MainFile(e.SolutionDir())))
	return l.run(0, "", "test", id)
}

func TestPosition_FollowsAgenda(t *testing.T) {
	variation(t)
	l := classroom(t)
	l.run(2, "", "start", "-agenda=long").Has("the agendas are short, all")
	l.run(0, "", "start", "-agenda=short").Has("Your agenda is short: one, three, five.", "0 of 3 required steps done (agenda short)").IsOn("9.1")
	l.run(1, "", "test")
	l.run(1, "", "test", "9.3") // the class moves on
	l.run(0, "", "hint").Has("three, hint 1")
	l.pass("9.3").IsOn("9.5")
	l.run(1, "", "test", "9.2") // an extra
	l.run(0, "", "next").IsOn("9.2")
	l.pass("9.2").IsOn("9.5")
	l.pass("9.5").IsOn("9.1")
	l.pass("9.1").Has("finished the agenda").Excludes("You are on")
	l.run(0, "", "test", "9").Has("passed (not on your agenda)", "on the agenda short pass", "finished the agenda short").
		Excludes("All required", "todo")
	l.run(0, "", "start", "-agenda=all").Has("4 of 5 required steps").IsOn("9.4")
}

func TestPosition_ContinuesFromLastPass(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := classroom(t)
	l.pass("9.3").IsOn("9.4").Has("workshop test four")
	t.Chdir(filepath.Dir(two))
	l.run(0, "", "hint").Has("two, hint 1")
	l.run(1, "", "test").Has("two: 0 of 1")
}

func TestJoin_ReceivesAgenda(t *testing.T) {
	l := classroom(t)
	fixture.Write(t, l.root, progress.Dir+"/progress.json", `{"exercises": {"9.4": {"hints": 2}}}`) // as released
	i := instruct(t, l.root)
	i.room.SetAgenda(agenda.Agenda{Name: "own", IDs: []string{"9.4", "9.2", "9.9"}})
	l.run(0, "", "join", i.word, i.address()).Has("Your agenda is own: four, two.", `"exercise":"9.4"`)
	l.run(0, "", "hint").Has("four, hint 3")
	i.room.SetAgenda(agenda.Agenda{})
	l.run(0, "", "join", i.word, i.address())
	l.run(0, "", "next").Has("Your agenda is own")
}

func TestList_ShowsTheAgendaAndTheParts(t *testing.T) {
	variation(t)
	l := classroom(t)
	const manifest = "chapters/chapter9/exercises.json"
	l.replace(manifest, `"id": "9",`, `"id": "9", "sections": [{"first": "9.1", "title": "Early"}, {"first": "9.2", "title": "Late"}],`)
	fixture.Write(t, l.root, manifest, strings.ReplaceAll(fixture.Read(t, l.root, manifest), `"core"`, `"stretch"`))
	l.run(0, "", "list").Has("Early", "Late", "two  ", "optional")
	l.run(0, "", "test", "chapter9").Has("Early", "Late")
	l.run(0, "", "start", "-agenda=short").Has("Early")
	l.run(0, "", "list").Has("Your agenda is short", "Late", "three  ", "list -all").Excludes("two  ", "optional")
	l.run(0, "", "list", "-all").Has("two  ", "optional")
}

func TestPosition_AFinishedChapterStaysFinished(t *testing.T) {
	variation(t)
	l := workshop(t)
	l.replace("chapters/chapter9/exercises.json", `"id": "9.1",`, `"id": "9.1", "waivedBy": "9.2",`)
	l.pass("9.2").IsOn("9.1").Excludes("optional")
	l.run(1, "", "test", "chapter9")

	require.NoError(t, progress.Open(l.root).Update("9.2", func(r *progress.Record) { r.Recent = false })) // as v0.7.0 wrote it
	l.run(0, "", "test", "9.2")
	l.run(0, "", "next").Has("You've finished the workshop")
	l.run(0, "", "test", "chapter9").Has("All required exercises pass")
}
