package main

import (
	"strings"
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

func TestNext_IntroducesChapter(t *testing.T) {
	l := classroom(t)
	const manifest, piece = "chapters/chapter9/" + course.Contents, "You build the wallet."
	fixture.Write(t, l.root, manifest, strings.Replace(fixture.Read(t, l.root, manifest), "{", `{"piece": "`+piece+`",`, 1))
	l.run(0, "", "next").Has(piece, "about  chapters/chapter9/README.md")
	started := l.run(0, "", "start", "-agenda=short").Has(piece).Excludes("about  ")
	if killed := strings.Index(started.Text, "is killed"); killed < 0 || killed > strings.Index(started.Text, "Compiling") {
		t.Errorf("start does not show the run before it compiles:\n%s", started.Text)
	}
}
