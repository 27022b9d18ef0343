// Package course loads and validates the workshop's manifest, and locates the files of
// its chapters and exercises.
//
// A [Course] is immutable once loaded and is safe for concurrent use.
package course

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/protocluster/workshop/internal/textfile"
)

// Manifest is the file that lists the chapter directories in reading order. The path is
// relative to the course root.
const Manifest = "chapters/workshop.json"

// Contents is the name of the file in each chapter directory that lists the chapter's
// exercises.
const Contents = "exercises.json"

// Course is the entire workshop.
type Course struct {
	Root     string // absolute path of the main module
	Chapters []*Chapter
}

// Chapter is a sequence of exercises on one topic.
type Chapter struct {
	ID        string // "4"
	Dir       string `json:"-"` // "chapter4", under chapters, solutions and exercises_test
	Title     string
	Piece     string     // one sentence: which piece of the opening run the learner builds
	Project   string     // if set, the one package that all exercises build, as its stages
	Main      bool       // the earlier chapters lead up to it, and their tracks are offered again after it
	Sections  []*Section // optional
	Exercises []*Exercise

	course *Course
}

// Heading returns the chapter's title, preceded by its number unless it is a project.
func (c *Chapter) Heading() string {
	if c.Project != "" {
		return c.Title
	}
	return "Chapter " + c.ID + ": " + c.Title
}

// Filter returns those of exercises that are in c.
func (c *Chapter) Filter(exercises []*Exercise) []*Exercise {
	return slices.DeleteFunc(slices.Clone(exercises), func(e *Exercise) bool { return e.Chapter() != c })
}

// ErrNoCourse is returned by [Find] for a directory outside the workshop.
var ErrNoCourse = errors.New("not inside the workshop; change to the directory that you cloned")

// Find returns the root of the workshop that contains dir.
func Find(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	for err == nil {
		if _, missing := os.Stat(filepath.Join(dir, filepath.FromSlash(Manifest))); missing == nil {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", ErrNoCourse
		}
		dir = parent
	}
	return "", err
}

// Load reads the course under root. It reports all errors in the manifest at once.
func Load(root string) (*Course, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, err
	}
	c, err := Read(func(name string) ([]byte, error) { return textfile.Read(filepath.Join(root, filepath.FromSlash(name))) })
	if c == nil {
		return nil, err
	}
	c.Root = root
	faults := []error{err}
	known := map[string]bool{}
	for _, e := range c.All() {
		e.root = root
		faults = append(faults, e.validate(known)...)
		known[e.ID] = true
	}
	return c, errors.Join(faults...)
}

// Read is like [Load], but gets each file from readFile, by its slash-separated name. It leaves Root empty, and doesn't
// validate the exercises.
func Read(readFile func(name string) ([]byte, error)) (*Course, error) {
	var manifest struct{ Chapters []string }
	if err := decode(readFile, Manifest, &manifest); err != nil {
		return nil, err
	}
	c := &Course{}
	var faults []error
	for _, dir := range manifest.Chapters {
		chapter := &Chapter{Dir: dir, course: c}
		if err := decode(readFile, chapter.contents(), chapter); err != nil {
			return nil, err
		}
		for _, e := range chapter.Exercises {
			e.chapter = chapter
		}
		faults = append(faults, chapter.divide())
		c.Chapters = append(c.Chapters, chapter)
	}
	return c, errors.Join(faults...)
}

// decode decodes the named JSON file. It rejects unknown fields.
func decode(readFile func(name string) ([]byte, error), name string, to any) error {
	text, err := readFile(name)
	if err != nil {
		return fmt.Errorf("course: %w", err)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(to); err != nil {
		return fmt.Errorf("course: %s: %w", name, err)
	}
	return nil
}

// contents returns the path of the chapter's manifest, relative to the course root.
func (c *Chapter) contents() string { return path.Join("chapters", c.Dir, Contents) }

// Exercises returns all exercises except drafts, in course order.
func (c *Course) Exercises() []*Exercise {
	var all []*Exercise
	for _, chapter := range c.Chapters {
		for _, e := range chapter.Exercises {
			if !e.Draft {
				all = append(all, e)
			}
		}
	}
	return all
}

// Chapter looks up a chapter by ID ("4") or directory ("chapter4"). It returns nil if
// there is no such chapter.
func (c *Course) Chapter(name string) *Chapter {
	name = path.Base(strings.ToLower(filepath.ToSlash(name)))
	for _, chapter := range c.Chapters {
		if name == chapter.ID || name == chapter.Dir || name == "chapter"+chapter.ID {
			return chapter
		}
	}
	return nil
}

// Draft looks up a draft exercise by ID.
func (c *Course) Draft(id string) (*Exercise, error) {
	for _, chapter := range c.Chapters {
		for _, e := range chapter.Exercises {
			switch {
			case e.ID != id:
			case e.Draft:
				return e, nil
			default:
				return nil, fmt.Errorf("exercise %s (%s) is not a draft", e.ID, e.Title)
			}
		}
	}
	return nil, fmt.Errorf("no chapter's %s lists exercise %q; add it first, with \"draft\": true", Contents, id)
}

// All returns every exercise in the manifest, including drafts.
func (c *Course) All() []*Exercise {
	var all []*Exercise
	for _, chapter := range c.Chapters {
		all = append(all, chapter.Exercises...)
	}
	return all
}
