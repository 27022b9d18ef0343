// Package slides renders the workshop's slide decks and checks them.
//
// The decks are written in the Markdown format of [present]. [Read] parses a deck and
// checks its speaker notes and code excerpts. [ReadAll] also assembles a deck for each
// agenda in INSTRUCTOR.md, and [Handler] serves the decks with the workshop's theme. See
// README.md for the conventions that a deck must follow.
package slides

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/tools/present"

	"github.com/protocluster/workshop/cmd/workshop/route"
	"github.com/protocluster/workshop/internal/textfile"
)

// A Problem is a mistake at a line of a deck or an agenda.
type Problem struct {
	File string
	Line int
	Text string
}

// String returns the problem in the form "file:line: text".
func (p Problem) String() string { return fmt.Sprintf("%s:%d: %s", p.File, p.Line, p.Text) }

// A Deck is the presentation for one chapter or one agenda.
type Deck struct {
	File     string // for an agenda, the name under which it is served; there is no such file
	Title    string
	Subtitle string
	Slides   []Slide
	Problems []Problem
	Err      error // names the rows of an agenda whose slides are missing; such a deck is not shown

	agenda bool
}

// A Slide is one slide of a [Deck].
type Slide struct {
	Title   string
	Line    int // line number of the title
	Minutes int // 0 if the notes don't give a duration
	Notes   []string
	Elems   []present.Elem

	interlude bool // the slide stands for an agenda's break or demonstration
}

var (
	exerciseTitle = regexp.MustCompile(`^(Exercise|Debrief) (\d+\.\d+): (.+)`)
	notesMinutes  = regexp.MustCompile(`^([1-9]\d*) min\. \S`)
)

// A Heading is a slide's title, split into its parts.
type Heading struct {
	Kind     string // "Exercise", "Debrief", or empty for any other slide
	Exercise string // exercise number, such as "4.1"
	Text     string
}

// Name returns the title of an exercise as it is typed in a command.
func (h Heading) Name() string { return route.Slug(h.Text) }

// Heading splits a title such as "Exercise 4.1: Kinds".
func (s Slide) Heading() Heading {
	if m := exerciseTitle.FindStringSubmatch(s.Title); m != nil {
		return Heading{Kind: m[1], Exercise: m[2], Text: m[3]}
	}
	return Heading{Text: s.Title}
}

// ShowsMistake reports whether the cards of s are a common mistake and its fix, which the theme shows in red and green.
func (s Slide) ShowsMistake() bool {
	return slices.ContainsFunc(s.Elems, func(e present.Elem) bool {
		text, ok := e.(present.HTML)
		return ok && strings.Contains(string(text.HTML), "<strong>Common mistake</strong>")
	})
}

// ReadAll reads the chapters' decks in dir, in the order of the course. They are followed by
// a deck for each agenda in the instructor's guide.
func ReadAll(dir string) ([]*Deck, error) {
	course, err := readCourse(dir)
	if err != nil {
		return nil, fmt.Errorf("slides: read the list of chapters: %w", err)
	}
	chapters := make([]*Deck, len(course.Chapters))
	for i, c := range course.Chapters {
		if chapters[i], err = Read(filepath.Join(dir, c.Dir+".slide")); err != nil {
			return nil, err
		}
	}
	agendas, err := readAgendas(filepath.Join(dir, "INSTRUCTOR.md"), course, chapters)
	if err != nil {
		return nil, err
	}
	return append(chapters, agendas...), nil
}

// readCourse reads the course that the slides in dir belong to.
func readCourse(dir string) (*route.Course, error) {
	return route.ReadCourse(func(name string) ([]byte, error) { return textfile.Read(filepath.Join(dir, "..", name)) })
}

// Read parses a deck and loads its code excerpts. It returns an error if the deck can't be
// parsed or an excerpt can't be found. Other mistakes are reported in [Deck.Problems].
func Read(file string) (*Deck, error) {
	source, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("slides: %w", err)
	}
	doc, err := (&present.Context{ReadFile: readIncluded}).Parse(bytes.NewReader(source), file, 0)
	if err != nil {
		return nil, fmt.Errorf("slides: %w", err)
	}
	d := &Deck{File: file, Title: doc.Title, Subtitle: doc.Subtitle}
	titles := d.scan(string(source))
	if len(titles) != len(doc.Sections) {
		return nil, fmt.Errorf("slides: %s has %d titles, but present found %d slides", file, len(titles), len(doc.Sections))
	}
	for i, section := range doc.Sections {
		d.add(section, titles[i])
	}
	return d, nil
}

func (d *Deck) report(line int, format string, args ...any) {
	d.Problems = append(d.Problems, Problem{d.File, line, fmt.Sprintf(format, args...)})
}

// scan returns the line numbers of the slide titles. It also reports inline code blocks,
// which are never compiled and would go out of date.
func (d *Deck) scan(source string) (titles []int) {
	fenced := false
	for i, line := range strings.Split(source, "\n") {
		switch {
		case strings.HasPrefix(line, "```"):
			if fenced = !fenced; fenced {
				d.report(i+1, "fenced code block; use .code for code and .image for diagrams")
			}
		case fenced:
		case strings.HasPrefix(line, "## "):
			titles = append(titles, i+1)
		case strings.HasPrefix(line, "\t"), strings.HasPrefix(line, "    "):
			d.report(i+1, "indented code block; use .code for code and .image for diagrams")
		}
	}
	return titles
}

// add checks a parsed slide and appends it to d.
func (d *Deck) add(section present.Section, line int) {
	s := Slide{Title: section.Title, Line: line, Notes: section.Notes, Elems: section.Elem}
	if len(s.Notes) == 0 {
		d.report(line, "%q has no speaker notes", s.Title)
	} else if m := notesMinutes.FindStringSubmatch(s.Notes[0]); m == nil {
		d.report(line, `the notes of %q must begin with a duration, as in ": 3 min. Ask…"`, s.Title)
	} else {
		s.Minutes, _ = strconv.Atoi(m[1])
	}
	for _, e := range s.Elems {
		if code, ok := e.(present.Code); ok {
			if err := checkExcerpt(code); err != nil {
				d.report(line, "%v", err)
			}
		}
	}
	d.Slides = append(d.Slides, s)
}
