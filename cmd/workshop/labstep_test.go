package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

func TestLabStep_FollowsAPassUntilTheLabHasRun(t *testing.T) {
	variation(t)
	const step = "run    go tool workshop lab wallet"
	l := classroom(t)
	for _, id := range []string{`"id": "9.1",`, `"id": "9.2",`, `"id": "9.5",`} {
		l.replace("chapters/chapter9/exercises.json", id, id+`"lab": {"command": "wallet", "page": "lab.md", "why": "See it fail."},`)
	}
	c, err := course.Load(l.root)
	require.NoError(t, err)
	tr := learner.NewTracker(c, progress.Open(l.root), t.Output(), nil)

	l.run(1, "", "test", "9.1").Excludes(step)
	l.pass("9.1").Has(step, "See it fail.", "lab.md", "workshop watch two").Excludes("You are on")
	l.run(0, "q\n", "watch", "9.1").Has(step)
	tr.RecordLabRun("another")
	l.run(0, "", "next").Has(step, "1 of 5 required steps")
	tr.RecordLabRun("wallet")
	l.run(0, "", "next").IsOn("9.2").Excludes(step)

	l.pass("9.2").Has(step)
	l.run(1, "", "test", "9.3") // skips the lab
	l.run(0, "", "next").IsOn("9.3").Excludes(step)

	l.pass("9.5")
	l.pass("9.3")
	l.pass("9.4")
	l.run(0, "", "test", "9").Has("The tests of five pass", step)
}

func TestLabStep_FollowsAPassInAnUnfinishedChapter(t *testing.T) {
	variation(t)
	const step = "run    go tool workshop lab wallet"
	l := classroom(t)
	l.replace("chapters/chapter9/exercises.json", `"id": "9.1",`, `"id": "9.1", "lab": {"command": "wallet", "page": "lab.md", "why": "See."},`)
	l.pass("9.1")
	require.NoError(t, progress.Open(l.root).Change(func(p *progress.Progress) { clear(p.Exercises) }))
	l.run(1, "", "test", "9").Has(step, "workshop watch two")
	l.run(1, "", "test", "9").Excludes(step)
}

func TestLabStep_ComesBeforeTheDebriefOfItsOwnLesson(t *testing.T) {
	variation(t)
	const lesson = "chapters/chapter9/01_one/README.md"
	l := classroom(t)
	fixture.Write(t, l.root, lesson, "# One\n\n## Debrief\n\nThe answers.\n")
	l.replace("chapters/chapter9/exercises.json", `"id": "9.1",`, `"id": "9.1", "lab": {"command": "up", "page": "`+lesson+`", "why": "See."},`)
	c, err := course.Load(l.root)
	require.NoError(t, err)

	l.pass("9.1").Excludes("debrief")
	l.run(0, "q\n", "watch", "9.1").Has("0 of 5 required steps").Excludes("debrief")
	l.run(0, "", "list").Has("not run").Excludes("done")

	learner.NewTracker(c, progress.Open(l.root), t.Output(), nil).RecordLabRun("up")
	l.run(0, "q\n", "watch", "9.1").Has("1 of 5 required steps", "debrief")
}
