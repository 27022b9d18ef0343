package main

import (
	"net"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

// startInTerminal runs the start command for a learner who types input.
func (l *student) startInTerminal(input string) tooltest.Output {
	l.t.Helper()
	var out strings.Builder
	term := terminal.New(strings.NewReader(input), &out, &out)
	term.IsInteractive = true
	require.NoError(l.t, dispatch(l.t.Context(), []string{"start"}, term))
	return tooltest.NewOutput(l.t, "workshop start", out.String())
}

func TestStart_EndsWithOneCommand(t *testing.T) {
	l := workshop(t)
	for _, out := range []tooltest.Output{
		l.run(0, "y\n", "start").Excludes("[Y/n]"),
		l.startInTerminal("n\n").Has("[Y/n]").Excludes("Building the book"),
		l.startInTerminal("\n").Has("begin without the book"),
	} {
		_, commands, _ := strings.Cut(out.Text, "go tool workshop ")
		assert.Equal(t, "watch one\n", commands)
	}
}

func TestStart_ServesTheBookWhileItWatches(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	fixture.Write(t, l.root, "slides/go.mod", "module slides\n")
	fixture.Write(t, l.root, "slides/cmd/book/main.go", `package main
import "net"
func main() {
	l, _ := net.Listen("tcp", "127.0.0.1:0")
	println("http://" + l.Addr().String() + "/index.html")
	l.Accept()
}`)
	out := l.startInTerminal("\nq\n").Has("0 of 1 tests pass", "The book is at http://127.0.0.1:")
	address := regexp.MustCompile(`http://([^/\s]+)/`).FindStringSubmatch(out.Text)[1]
	_, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	assert.Error(t, err, "the book is still running")
}

func TestStart_AllNamesWhatFailed(t *testing.T) {
	variation(t)
	l := workshop(t)
	fixture.Write(t, l.root, two, "not Go\n")
	fixture.Write(t, l.root, "chapters/chapter9/02_two/two.proto", "")
	l.replace("chapters/chapter9/exercises.json", `"id": "9.2",`, `"id": "9.2", "lab": {"command": "wallet", "page": "lab.md", "why": "w"},`)
	l.replace("chapters/chapter9/exercises.json", `"id": "9.2",`, `"id": "9.2", "scene": "parts two",`)
	l.run(0, "", "start", "-all").Has("the code generator, Two, the wallet lab and", "the parts lab").Excludes("work offline")

	l.writePrograms()
	fixture.Write(t, l.root, "tools/protogen/main.go", "not Go\n")
	plan(t, l.root, "5 | Exercise One")
	l.run(0, "", "start", "-all", "-agenda=short").Has("Everything for the agenda short is downloaded").Excludes("Failed")
}

// planDay makes the cluster day consist of the named exercises.
func (l *student) planDay(titles ...string) {
	l.t.Helper()
	text := "# Cluster day\n"
	for _, title := range titles {
		text += "| 0:00 | 1 | Exercise " + title + " |\n"
	}
	fixture.Write(l.t, l.root, agenda.Guide, text)
}

func TestStart_PutsANewcomerOnTheDay(t *testing.T) {
	l := classroom(t)
	l.planDay("three")
	fixture.Write(t, l.root, progress.Dir+"/progress.json", `{"exercises": {"9.3": {"runs": 1}}, "tested": "9.3"}`) // ran a stub's tests
	l.run(0, "", "start").Has("Your agenda is cluster-day: one, three.", "You are on one.")

	l.planDay("three", "five")
	l.run(0, "", "next").Has("Your agenda is cluster-day: one, three, five.")
	l.run(0, "", "start", "-agenda=cluster-day").Has("Your agenda is cluster-day: three, five.")
	l.run(0, "", "start").Has("Your agenda is cluster-day: three, five.")
}

func TestStart_KeepsTheCompleteCourse(t *testing.T) {
	if testing.Short() {
		t.Skip("takes several seconds")
	}
	for name, begin := range map[string]func(l *student){
		"chosen": func(l *student) { l.run(0, "", "start", "-agenda=all") },
		"in a room without an agenda": func(l *student) {
			i := instruct(l.t, l.root)
			l.run(0, "", "join", i.word, i.address())
		},
		"edited": (*student).solve,
		"passed, and then reset": func(l *student) {
			fixture.Write(l.t, l.root, progress.Dir+"/progress.json", `{"exercises": {"9.1": {"revision": 1}}}`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := workshop(t)
			l.planDay("Two")
			begin(l)
			l.run(0, "", "start").Has("You are on One.").Excludes("agenda")
		})
	}
}

func TestStart_ChecksDockerOnlyOnTheWayToItsLab(t *testing.T) {
	l := workshop(t)
	l.replace("chapters/chapter9/exercises.json", `"id": "9.2",`, `"id": "9.2", "lab": {"command": "up", "page": "lab.md", "why": "w"},`)
	l.run(0, "", "start").Has("Docker lab").Excludes("you can run")
	plan(t, l.root, "5 | Exercise One")
	l.run(0, "", "start", "-agenda=short").Excludes("Docker")
}
