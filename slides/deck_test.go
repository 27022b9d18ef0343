package slides

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/present"

	"github.com/protocluster/workshop/cmd/workshop/route"
)

func course(t testing.TB) *route.Course {
	t.Helper()
	c, err := readCourse(".")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestDecks(t *testing.T) {
	guide, err := os.ReadFile("INSTRUCTOR.md")
	if err != nil {
		t.Fatal(err)
	}
	decks, titles := readAll(t), map[string]string{}
	for _, d := range decks {
		for _, p := range d.Problems {
			t.Error(p)
		}
	}
	for i, c := range course(t).Chapters {
		d := decks[i]
		for _, s := range d.Slides {
			if other, taken := titles[route.Slug(s.Title)]; taken {
				t.Errorf("%s:%d: %s also has a slide %q; titles must be unique because agendas refer to them", d.File, s.Line, other, s.Title)
			}
			titles[route.Slug(s.Title)] = d.File
		}
		for _, e := range c.Exercises {
			checkExercise(t, d, e)
			if entry := fmt.Sprintf("\n- **%s.**", e.Title); !strings.Contains(string(guide), entry) {
				t.Errorf("INSTRUCTOR.md has no exercise note that begins with %q", strings.TrimSpace(entry))
			}
		}
	}
}

// The capstone's deck shows the code of early stages, which the final solution no longer has.
func TestCapstone_QuotesEachStagesSolution(t *testing.T) {
	d, err := Read("capstone.slide")
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range d.Slides {
		quotes := false
		for _, e := range s.Elems {
			if _, ok := e.(present.Code); ok {
				quotes = true
			}
		}
		if s.Heading().Kind == "Debrief" && !quotes {
			t.Errorf("%s:%d: %q has no code", d.File, s.Line, s.Title)
		}
	}
}

func readAll(t testing.TB) []*Deck {
	t.Helper()
	decks, err := ReadAll(".")
	if err != nil {
		t.Fatal(err)
	}
	return decks
}

// checkExercise checks that d has an exercise slide for e, followed by a debrief.
func checkExercise(t *testing.T, d *Deck, e *route.Exercise) {
	t.Helper()
	title := fmt.Sprintf("Exercise %s: %s", e.ID, e.Title)
	i := d.slide(title)
	if i < 0 {
		t.Errorf("%s has no slide %q", d.File, title)
		return
	}
	s := d.Slides[i]
	if s.Minutes != e.Minutes {
		t.Errorf("%s:%d: %q takes %d minutes, but the manifest has %d", d.File, s.Line, title, s.Minutes, e.Minutes)
	}
	if !slices.ContainsFunc(s.Elems, func(e present.Elem) bool { return e.TemplateName() == "image" }) {
		t.Errorf("%s:%d: %q has no figure", d.File, s.Line, title)
	}
	if i+1 == len(d.Slides) || !strings.HasPrefix(d.Slides[i+1].Title, "Debrief "+e.ID+": ") {
		t.Errorf("%s:%d: %q is not followed by its debrief", d.File, s.Line, title)
	}
}

func TestRead_Problems(t *testing.T) {
	const good = "# Deck\n\n## Slide\n\ntext\n\n: 3 min. Say it.\n"
	rows := []struct{ name, deck, want string }{
		{"valid slide", good, ""},
		{"whole declaration", good + "\n.code ../pkg/good.go /^func a/,/^}/\n", ""},
		{"partial declaration", good + "\n.code ../pkg/good.go /^func a/\n", "deck.slide:3: the excerpt of good.go is neither"},
		{"no match", good + "\n.code ../pkg/good.go /^func gone/,/^}/\n", "deck.slide:9: no match for ^func gone"},
		{"missing file", good + "\n.code ../pkg/gone.go /^func a/,/^}/\n", "deck.slide:9: open "},
		{"missing emphasis", good + "\n.code ../pkg/good.go /^func a/,/^}/ HLgone\n", `has no "gone" to emphasize`},
		{"no notes", "# Deck\n\n## Slide\n\ntext\n", `deck.slide:3: "Slide" has no speaker notes`},
		{"no minutes", "# Deck\n\n## Slide\n\ntext\n\n: Say it.\n", `deck.slide:3: the notes of "Slide" must begin with a duration`},
		{"fenced code", good + "\n```go\nx := 1\n```\n", "deck.slide:9: fenced code block"},
		{"indented code", good + "\n\tx := 1\n", "deck.slide:9: indented code block"},
		{"untested code", good + "\n.code ../other/good.go /^func a/,/^}/\n", "deck.slide:3: code must come from ../solutions, ../pkg or"},
		{"long excerpt", good + "\n.code ../pkg/long.go\n", "deck.slide:3: the excerpt of long.go takes 18 lines"},
		{"wide excerpt", good + "\n.code ../pkg/wide.go\n", "deck.slide:3: the excerpt of wide.go takes 18 lines"},
		{"runnable code", good + "\n.play ../pkg/good.go /^func a/,/^}/\n", "deck.slide:3: .play is not supported"},
	}
	root := t.TempDir()
	for name, text := range map[string]string{
		"pkg/good.go":   "package p\n\nfunc a() {\n}\n",
		"other/good.go": "package p\n\nfunc a() {\n}\n",
		"pkg/long.go":   strings.Repeat("var _ int\n", 18),
		"pkg/wide.go":   strings.Repeat("var "+strings.Repeat("x", 100)+" int\n", 9),
		"slides/x":      "",
	} {
		write(t, filepath.Join(root, filepath.FromSlash(name)), text)
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			file := filepath.Join(root, "slides", "deck.slide")
			write(t, file, row.deck)
			d, err := Read(file)
			var got []string
			if err != nil {
				got = append(got, strings.TrimPrefix(err.Error(), "slides: "))
			} else {
				for _, f := range d.Problems {
					got = append(got, f.String())
				}
			}
			expect(t, got, row.want)
		})
	}
}

func write(t testing.TB, file, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// expect checks that got is a single problem containing want, or is empty if want is empty.
func expect(t testing.TB, got []string, want string) {
	t.Helper()
	if want == "" && len(got) == 0 {
		return
	}
	if len(got) != 1 || want == "" || !strings.Contains(got[0], want) {
		t.Errorf("problems = %q, want one containing %q", got, want)
	}
}
