package book

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/route"
)

// The files of a lesson's text.
const (
	readme = "README.md"
	hints  = "HINTS.md"
)

// A course is the lessons, and a reader's route through them.
type course struct {
	manifest *route.Course
	lessons  []*lesson
	reader   *reader // nil until [site.reading] is called
}

type lesson struct {
	ID, Title string
	Name      string // as the workshop command accepts it
	text      string // the directory of its README, relative to chapters
	code      string // the directory of its code, relative to chapters, or "" if there is none to write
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
		l := &lesson{ID: e.ID, Title: e.Title, Name: e.Name(), text: strings.TrimPrefix(e.TextDir(), "chapters/")}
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

func (l *lesson) readme() string { return path.Join("chapters", l.text, readme) }
