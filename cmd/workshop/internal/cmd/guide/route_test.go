package guide

import (
	"bytes"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

// A walker goes through the real course without running its tests.
type walker struct {
	t        *testing.T
	course   *course.Course
	progress progress.Progress
}

func newWalker(t *testing.T) *walker {
	t.Helper()
	c := tooltest.Course(t)
	return &walker{t: t, course: c, progress: progress.Progress{Exercises: map[string]progress.Record{}}}
}

func (w *walker) pass(id string, ranLab bool) {
	w.progress.Tested = id
	w.progress.Exercises[id] = progress.Record{Passed: "fingerprint", Runs: 1, Recent: true, Edition: course.Edition, RanLab: ranLab}
}

// next returns the walker's position, and what the next command prints there.
func (w *walker) next() (*learner.Position, tooltest.Output) {
	all := learner.States{}
	for _, e := range w.course.Exercises() {
		if all[e] = learner.Untouched; w.progress.Exercises[e.ID].Passed != "" {
			all[e] = learner.Passed
		}
	}
	at := learner.NewPosition(w.course, w.progress, all)
	var out bytes.Buffer
	a := &cli.App{Course: w.course, Term: terminal.New(strings.NewReader(""), &out, io.Discard)}
	a.Tracker = learner.NewTracker(w.course, progress.Open(w.t.TempDir()), io.Discard, nil)
	a.Runner = runner.New(w.course, a.Tracker, a.Term, nil, runner.Detector{})
	printProgress(a, at)
	Proceed(a, at)
	return at, tooltest.NewOutput(w.t, "workshop next", out.String())
}

// TestRoute_BookAndDecksAgree in the slides module holds the book and the decks to the same stops.
func TestNext_FollowsEveryRoute(t *testing.T) {
	toRead := regexp.MustCompile(`(?m)^  (?:about|read) +(\S+)`)
	names := map[string]bool{agenda.All: true}
	for _, day := range route.ParseAgendas(tooltest.Course(t), fixture.Read(t, fixture.Origin(t), route.Guide)) {
		names[day.Agenda] = true
	}
	for name := range names {
		t.Run(name, func(t *testing.T) {
			w := newWalker(t)
			var err error
			w.progress.Agenda, err = agenda.Load(w.course, name)
			require.NoError(t, err)
			var want []string
			for _, s := range route.New(w.course, route.Learner{Agenda: w.progress.Agenda.IDs}).Stops()[1:] {
				if want = append(want, s.Page); s.Kind == route.Introduction {
					continue
				}
				at, printed := w.next()
				steps, _, _ := strings.Cut(printed.Text, "\nOptional")
				var got []string
				for _, m := range toRead.FindAllStringSubmatch(steps, -1) {
					got = append(got, m[1])
				}
				require.Equal(t, want, got, printed.Text)
				assert.Equal(t, want[0], at.Page())
				if at.LastTested != nil {
					assert.Equal(t, want[0], at.Way.Resume().Page)
				}
				w.pass(s.Exercise.ID, s.Kind == route.Lab || !s.Exercise.LeadsToLab())
				want = nil
			}
			_, printed := w.next()
			printed.Has("You've finished")
		})
	}
}

func TestNext_TracksAndMilestones(t *testing.T) {
	const (
		toBank      = "1.1 1.2 1.3 1.4 2.0 "
		toCluster   = toBank + "3.0 3.4 3.5 "
		pastCluster = toCluster + "4.0 4.1 4.3 4.4 4.14 4.15 4.16 4.17 4.6 4.7 4.20 4.11 "
	)
	for _, tt := range []struct{ name, passed, current, want string }{
		{"newcomer", "", "First actor", "About 2 hours 25 minutes of exercises until chapter 4."},
		{"first branch", toBank, "Remote greeter", "Optional track: Build an actor system (about 2 hours 15 minutes)"},
		{"second branch", toCluster, "First cluster", "Optional track: Build remoting"},
		{"after the game", "4.14 1.1 1.2 1.3 1.4", "Bank", "until chapter 4"},
		{"back from chapter 4", "4.0 4.1 " + toBank, "Remote greeter", "until chapter 4"},
		{"in a part", toCluster + "4.0 4.1 4.3", "Lookup", `About 3 hours 20 minutes of exercises until the end of "Build the cluster".`},
		{"in a track", toBank + "2.1 2.2", "Supervision", `1 hour 35 minutes of exercises until the end of "Build an actor system"`},
		{"optional in a track", toBank + "2.1 2.2 2.3 2.4 2.5", "Actor system", "watch observe"},
		{"track left", toBank + "2.1 3.0", "Remote ask", "55 minutes of exercises until chapter 4"},
		{"track before the required exercises", toBank + "3.0 3.1 3.2 3.3 3.6", "Remote ask", "plus 4 optional"},
		{"back in that track", toBank + "3.0 3.1 3.2 3.3 3.6 3.4 3.5", "Two processes", "skip   go tool workshop watch first-cluster"},
		{"offered again", "2.1 " + pastCluster, "Probe", "watch lifecycle\n\nOptional track: Build remoting"},
		{"track after chapter 4", pastCluster + "3.1", "Frames", "skip   go tool workshop watch probe"},
		{"end of that track", pastCluster + "3.1 3.2 3.3 3.6 3.7", "Probe", `until the end of "Testing"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWalker(t)
			for id := range strings.FieldsSeq(tt.passed) {
				w.pass(id, true)
			}
			_, printed := w.next()
			printed.Has("You are on "+tt.current+".", tt.want)
		})
	}
}
