package slides

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/route"
	"github.com/protocluster/workshop/slides/book"
)

// TestNext_FollowsEveryRoute in cmd/workshop/internal/cmd/guide holds the workshop command to the same stops.
func TestRoute_BookAndDecksAgree(t *testing.T) {
	c, decks := course(t), readAll(t)
	agendas := map[string][]string{"all": nil}
	shown := map[string][]Slide{}
	for i, day := range route.ParseAgendas(c, readGuide(t)) {
		shown[day.Agenda] = append(shown[day.Agenda], decks[len(c.Chapters)+i].Slides...)
		for _, row := range day.Rows {
			if row.Exercise != nil {
				agendas[day.Agenda] = append(agendas[day.Agenda], row.Exercise.ID)
			}
		}
	}
	for name, ids := range agendas {
		t.Run(name, func(t *testing.T) {
			var pages, commands []string
			way := route.New(c, route.Learner{Agenda: ids})
			for _, s := range way.Stops()[1:] {
				pages = append(pages, book.Address(s.Page))
				if s.Kind == route.Lab {
					commands = append(commands, "lab "+way.LabAfter(s.Exercise).Command)
				} else if s.Exercise != nil {
					commands = append(commands, "test "+s.Exercise.Name())
				}
			}
			if ids != nil {
				same(t, "the deck", commandsOf(shown[name]), commands)
				checkAdvice(t, name, shown[name], commands)
			}
			pages = slices.Insert(pages, 0, "index.html")
			handler := bookOn(t, c, ids)
			same(t, "Next", turn(t, handler, pages[0], "next"), pages)
			slices.Reverse(pages)
			same(t, "Previous", turn(t, handler, pages[0], "prev"), pages)
		})
	}
}

func TestRoute_ChapterDecksFollowTheCourse(t *testing.T) {
	decks, whole := readAll(t), course(t)
	way := route.New(whole, route.Learner{})
	for i, c := range whole.Chapters {
		var want, appendix []string
		for _, e := range c.Exercises {
			want = append(want, "test "+e.Name())
			if lab := way.LabAfter(e); lab != nil && lab.Page != e.Page() {
				want = append(want, "lab "+lab.Command)
			}
			if e.Lab != nil && e.Lab.Unless != "" { // only some agendas have this run
				appendix = append(appendix, "lab "+e.Lab.Command)
			}
		}
		same(t, decks[i].File, commandsOf(decks[i].Slides), append(want, appendix...))
	}
}

func TestReadAgendas_EditedGuide(t *testing.T) {
	c, guide := course(t), readGuide(t)
	chapters := readAll(t)[:len(c.Chapters)]
	assemble := func(text string) (contents []string) {
		file := filepath.Join(t.TempDir(), "guide.md")
		write(t, file, text)
		decks, err := readAgendas(file, c, chapters)
		must(t, err)
		for _, d := range decks {
			if contents = append(contents, filepath.Base(d.File)); d.Err != nil {
				return []string{d.Err.Error()}
			}
			for _, s := range d.Slides {
				contents = append(contents, s.Title)
			}
		}
		return contents
	}
	for name, edit := range map[string]*strings.Replacer{
		"aligned columns": strings.NewReplacer(" | ", "   |\t", "|---", "| :-- "),
		"no padding":      strings.NewReplacer(" | ", "|"),
		"no outer bars":   strings.NewReplacer("\n| ", "\n", " |\n| ", "\n"),
		"trailing space":  strings.NewReplacer("\n", " \n"),
		"CRLF":            strings.NewReplacer("\n", "\r\n"),
		"underscores":     strings.NewReplacer("Slides *", "Slides _", "Lab *", "Lab _", "* to *", "_ to _", "* |", "_ |"),
		"curly quotes":    strings.NewReplacer("n't guarantee*", "n’t guarantee*"),
		"subheadings":     strings.NewReplacer("| 60 | Lunch |\n", "| 60 | Lunch |\n\n#### Afternoon\n\n"),
		"other names":     strings.NewReplacer("Exercise Lease", "Exercise 4.15", "Exercise First cluster", "Exercise sessions"),
	} {
		same(t, name, assemble(edit.Replace(guide)), assemble(guide))
	}
	expect(t, assemble(strings.ReplaceAll(guide, "*A remote call*", "*A remote cal*")), `row "Slides *A remote cal*": no deck has`)
}

func readGuide(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("INSTRUCTOR.md")
	must(t, err)
	return string(text)
}

// commandsOf returns the tests, wallet labs and parts labs that slides ask the class to run.
func commandsOf(slides []Slide) []string {
	lab := regexp.MustCompile(`Run <code>go tool workshop (lab (?:wallet|parts))</code>`)
	var commands []string
	for _, s := range slides {
		if h := s.Heading(); h.Kind == "Exercise" {
			commands = append(commands, "test "+h.Name())
		} else if m := lab.FindStringSubmatch(fmt.Sprint(s.Elems)); m != nil {
			commands = append(commands, m[1])
		}
	}
	return commands
}

// checkAdvice checks that the slides of an agenda show how to follow it, and don't lead away from its commands.
func checkAdvice(t *testing.T, agenda string, slides []Slide, commands []string) {
	t.Helper()
	text := fmt.Sprint(slides)
	for _, want := range []string{"workshop start -agenda " + agenda, "workshop join"} {
		if !strings.Contains(text, want) {
			t.Errorf("no slide shows %q", want)
		}
	}
	for _, m := range regexp.MustCompile(`workshop catchup ([\w-]+)`).FindAllStringSubmatch(text, -1) {
		if m[1] != "wallet-lab" && !slices.Contains(commands, "test "+m[1]) {
			t.Errorf("a slide offers %q, which leads to an exercise that is not on the agenda", m[0])
		}
	}
}

// bookOn serves a copy of the course's pages to a learner who follows an agenda.
func bookOn(t *testing.T, c *route.Course, agenda []string) http.Handler {
	t.Helper()
	clone, err := os.OpenRoot(t.TempDir())
	must(t, err)
	t.Cleanup(func() { _ = clone.Close() })
	put := func(name string, data []byte) {
		must(t, clone.MkdirAll(path.Dir(name), 0o750))
		must(t, clone.WriteFile(name, data, 0o600))
	}
	names := []string{"chapters/workshop.json", "chapters/WELCOME.md"}
	for _, chapter := range c.Chapters {
		names = append(names, path.Join("chapters", chapter.Dir, "exercises.json"))
	}
	for _, s := range route.New(c, route.Learner{Agenda: agenda}).All() {
		names = append(names, s.Page)
	}
	for _, name := range names {
		data, err := fs.ReadFile(os.DirFS(".."), name)
		must(t, err)
		put(name, data)
	}
	progress, err := json.Marshal(map[string]any{"agenda": map[string]any{"name": "class", "exercises": agenda}})
	must(t, err)
	put(".workshop/progress.json", progress)
	handler, err := book.Handler(clone)
	must(t, err)
	return handler
}

// turn follows the links with the given relation from address, and returns the addresses that it visits.
func turn(t *testing.T, handler http.Handler, address, relation string) (visited []string) {
	t.Helper()
	link := regexp.MustCompile(`rel="` + relation + `" href="([^"]*)"`)
	for !slices.Contains(visited, address) {
		visited = append(visited, address)
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/"+address, http.NoBody))
		m := link.FindStringSubmatch(w.Body.String())
		if m == nil {
			return visited
		}
		address = path.Join(path.Dir(address), m[1])
	}
	return append(visited, address)
}

func same(t *testing.T, what string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s leads to\n%q, want\n%q", what, got, want)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
