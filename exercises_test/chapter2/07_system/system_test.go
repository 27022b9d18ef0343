package small_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	small "github.com/protocluster/workshop/chapters/chapter2/07_system"
	library "github.com/protocluster/workshop/chapters/chapter2/07_system/programs/library"
	yours "github.com/protocluster/workshop/chapters/chapter2/07_system/programs/yours"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// ready fails the test unless every exercise that the system needs is implemented.
func ready(s *story.Story) {
	s.Need(small.Ready(), story.Failure{Happened: "The actor system is incomplete.", Lesson: "Finish the earlier exercises first."})
}

// newSystem returns the learner's system and shuts it down when the test ends.
func newSystem(t *testing.T, s *story.Story) *small.System {
	system := small.NewSystem()
	t.Cleanup(func() { end(s, "your system", system) })
	return system
}

// quiet returns a library system with logging disabled.
func quiet() *actor.System { return actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler))) }

func end(s *story.Story, whose string, system interface {
	Shutdown(ctx context.Context) error
}) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	if err := system.Shutdown(ctx); err != nil {
		s.Note("", "Shutdown of %s: %v", whose, err)
	}
}

func TestPrograms_RunOnYourSystem(t *testing.T) {
	story.Bubble(t, "The chapter's three programs give the same results on your system as on the library's.", func(t *testing.T, s *story.Story) {
		ready(s)
		theirs := quiet()
		t.Cleanup(func() { end(s, "the library's system", theirs) })
		mine := newSystem(t, s)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, p := range []struct {
			name   string
			theirs func(context.Context, *actor.System) (string, error)
			mine   func(context.Context, *small.System) (string, error)
		}{
			{"Greeting", library.Greeting, yours.Greeting}, {"Echo", library.Echo, yours.Echo}, {"Family", library.Family, yours.Family},
		} {
			want, err := p.theirs(ctx, theirs)
			if err != nil {
				t.Fatal(err)
			}
			got, err := p.mine(ctx, mine)
			s.Note(p.name, "%s", got)
			if err != nil || got != want {
				s.Fatal(story.Failure{Happened: "The program " + p.name + " produced a different result.", Got: fmt.Sprint(got, " ", err), Want: want, Lesson: "Run the tests of the exercises that this program relies on to narrow down the bug.", Read: "how-the-parts-fit-together"})
			}
		}
	})
}

func TestPrograms_DifferOnlyInImport(t *testing.T) {
	s := story.Begin(t, "The two copies of the programs differ only in one import.")
	ready(s)
	const dir, theirs, mine = "../../../chapters/chapter2/07_system/programs/", `"github.com/protocluster/workshop/pkg/protocluster/actor"`,
		`actor "github.com/protocluster/workshop/chapters/chapter2/07_system"`
	files, err := os.ReadDir(dir + "library")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		text, err := os.ReadFile(dir + "library/" + f.Name())
		if err != nil {
			t.Fatal(err)
		}
		copied, err := os.ReadFile(dir + "yours/" + f.Name())
		if err != nil || strings.Replace(string(text), theirs, mine, 1) != string(copied) {
			s.Fatal(story.Failure{Happened: fmt.Sprintf("programs/yours/%s differs from programs/library/%s in more than the import.", f.Name(), f.Name()), Lesson: "Make the same change in both copies.", Read: "how-the-parts-fit-together"})
		}
	}
}

func TestSystem_PassesConformanceSuite(t *testing.T) {
	story.Bubble(t, "Your system passes the same conformance suite as the library.", func(t *testing.T, s *story.Story) {
		ready(s)
		suite := yours.Cases()
		for i, c := range library.Cases() {
			theirs, log := quiet(), new(library.Log)
			c.Run(t.Context(), theirs, log)
			model := log.String()
			end(s, "the library's system", theirs)
			if model != c.Want {
				t.Fatalf("package actor fails the conformance suite: %s\ngot:  %s\nwant: %s", c.Claim, model, c.Want)
			}
			mine, logged := small.NewSystem(), new(yours.Log)
			suite[i].Run(t.Context(), mine, logged)
			got := logged.String()
			end(s, "your system", mine)
			s.Note(c.Part, "%s", got)
			if got != c.Want {
				s.Fatal(story.Failure{
					Happened: c.Claim + " Your system breaks this guarantee.", Got: got, Want: c.Want, Lesson: titles[c.Part] + " implements it. Run that exercise's tests to narrow down the bug.", Read: "how-the-parts-fit-together",
				})
			}
		}
	})
}

func TestSystem_ManyConcurrentActors(t *testing.T) {
	story.Bubble(t, "No reply is lost while a hundred actors concurrently fail, stop and start again.", func(t *testing.T, s *story.Story) {
		ready(s)
		system := newSystem(t, s)
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		var all sync.WaitGroup
		lost := make([]string, 100)
		for n := range lost {
			all.Go(func() { lost[n] = exercise(ctx, system, fmt.Sprint("actor", n)) })
		}
		all.Wait()
		for n, fault := range lost {
			if fault != "" {
				s.Fatal(story.Failure{
					Happened: fmt.Sprintf("actor%d %s.", n, fault),
					Lesson:   "The earlier exercises must also work with many actors at once. Check the state that actors share.",
					Read:     "how-the-parts-fit-together",
				})
			}
		}
	})
}

// exercise spawns and stops an actor five times, sending it requests each time, one of which
// makes it panic. It returns a description of the first problem, or "" if there is none.
func exercise(ctx context.Context, system *small.System, name string) (fault string) {
	props := small.PropsFromProducer(func() small.Actor {
		sum := 0
		return small.ReceiveFunc(func(ctx small.Context) {
			if n, ok := ctx.Message().(int); ok {
				sum += 100 / n
				ctx.Respond(sum)
			}
		})
	})
	for range 5 {
		pid, err := system.SpawnNamed(props, name)
		if err != nil {
			return "could not be spawned: " + err.Error()
		}
		for _, step := range []struct{ send, want int }{{1, 100}, {2, 150}, {0, 0}, {4, 25}} {
			got, err := system.Ask(ctx, pid, step.send)
			if failed := err != nil; failed != (step.send == 0) || !failed && got != step.want {
				return fmt.Sprintf("returned %v, %v for input %d, want %d", got, err, step.send, step.want)
			}
		}
		if err := system.StopAndWait(ctx, pid); err != nil {
			return "did not stop: " + err.Error()
		}
	}
	return ""
}

// titles has the title of each exercise that a case names as its Part.
var titles = map[string]string{
	"1.3": "Mailbox",
	"1.4": "Ask",
	"2.1": "Spawn",
	"2.2": "Lifecycle",
	"2.3": "Supervision",
	"2.4": "Watch",
	"2.5": "Receive timeout",
}
