package book

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/route"
	"github.com/protocluster/workshop/internal/verdict"
)

// The files of a lesson's text.
const (
	readme   = "README.md"
	hints    = "HINTS.md"
	contract = "CONTRACT.md"
)

// A course is the lessons, and a reader's route through them.
type course struct {
	manifest *route.Course
	lessons  []*lesson
	reader   *reader // nil until [site.reading] is called
}

// A lesson is an exercise, or a lab that keeps a score of its own.
type lesson struct {
	ID, Title string
	Command   string          // produces a verdict
	exercise  *route.Exercise // nil for a lab
	text      string          // the directory of its README, relative to chapters
	code      string          // the directory of its code, relative to chapters, or "" if there is none to write
}

const tool = "go tool workshop "

// labs returns the labs that keep a score. It appears beside every page in the lab's directory.
func labs() []*lesson {
	return []*lesson{{ID: verdict.WalletLab, Command: tool + "lab wallet", text: "chapter4/walletlab"}}
}

// readCourse returns the course that the manifests describe.
func readCourse(files tree) (*course, error) {
	manifest, err := route.ReadCourse(func(name string) ([]byte, error) {
		text, err := files.text(name)
		return []byte(text), err
	})
	if err != nil {
		return nil, fmt.Errorf("book: expected a clone of the workshop: %w", err)
	}
	c := &course{manifest: manifest}
	for _, e := range manifest.Exercises() {
		l := &lesson{ID: e.ID, Title: e.Title, Command: tool + "watch " + e.Name(), exercise: e}
		l.text = strings.TrimPrefix(e.TextDir(), "chapters/")
		if e.HasCode() {
			l.code = strings.TrimPrefix(e.LearnerDir(), "chapters/")
		}
		c.lessons = append(c.lessons, l)
	}
	return c, nil
}

// find returns the first lesson that matches, or nil.
func (c *course) find(match func(*lesson) bool) *lesson {
	if i := slices.IndexFunc(c.lessons, match); i >= 0 {
		return c.lessons[i]
	}
	return nil
}

// withID returns the exercise or the lab that has the given ID, or nil.
func (c *course) withID(id string) *lesson {
	all := slices.Concat(c.lessons, labs())
	if i := slices.IndexFunc(all, func(l *lesson) bool { return l.ID == id }); i >= 0 {
		return all[i]
	}
	return nil
}

// endsInLab reports whether the lesson itself continues with a lab once its tests pass.
func (l *lesson) endsInLab() bool {
	return l.exercise != nil && l.exercise.Lab != nil && !l.exercise.LeadsToLab()
}

func (l *lesson) readme() string { return path.Join("chapters", l.text, readme) }
