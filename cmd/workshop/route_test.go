package main

import (
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

func TestStart_NamesTheBadRowOfAnAgenda(t *testing.T) {
	l := workshop(t)
	fixture.Write(t, l.root, agenda.Guide, "\ufeff# Bad\n| 0:00 | 1 | Exercise One |\n| 0:01 | 1 | Exercise Tow |\n")
	l.run(2, "", "start", "-agenda=bad").Has(`slides/INSTRUCTOR.md:3: row "Exercise Tow": unknown exercise`)
}

func TestStart_RejectsAMisspelledExerciseRow(t *testing.T) {
	l := workshop(t)
	for _, activity := range []string{"Exercise: Two", "Exercises Two", "Excersize Two"} {
		fixture.Write(t, l.root, agenda.Guide, "# Bad\n| 0:00 | 1 | Exercise One |\n| 0:01 | 1 | "+activity+" |\n"+
			"| 0:02 | 1 | Explain Two |\n| 0:03 | 1 | Exercises of your choice |\n")
		l.run(2, "", "start", "-agenda=bad").Has(`:3: row "`+activity, `"Exercise Two"`).Excludes("Explain", "choice")
	}
}

func TestWatch_NamesTheIntroductionUntilTheLearnerBegins(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	l.run(0, "q\n", "watch", "one").Has("Read first: chapters/chapter9/README.md")
	fixture.Write(t, l.root, one, "not Go\n")
	l.run(0, "q\n", "watch", "one").Excludes("Read first")
}
