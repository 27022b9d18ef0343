package book

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/route"
)

// A reader is a route, and the table of contents that goes with it.
type reader struct {
	learner  route.Learner
	route    *route.Route
	contents []group
}

// A group is a chapter or an agenda in the table of contents. Pages that belong to neither are in groups without a title.
type group struct {
	Title   string
	Entries []entry
	Counted bool   // it shows how many lessons have passed; on an agenda, a chapter's count would leave some out
	dir     string // of a chapter
}

// An entry is a page in the table of contents.
type entry struct {
	Title, Name string
	Part        string // the heading of the part that starts here, if any
	ID          string // empty unless it is a lesson
	Optional    bool   // it is a lesson that the route doesn't lead to
	Note        string // appears beside the title
}

// reading returns the learner's route and contents or, in an export, those of a newcomer.
func (s *site) reading() *reader {
	if s.reader == nil {
		var learner route.Learner
		if s.live {
			learner = route.ReadLearner(readProgress(s.files.fsys).files.decode)
		}
		r := route.New(s.manifest, learner)
		s.reader = &reader{learner: learner, route: r, contents: s.contents(r)}
	}
	return s.reader
}

// contents lists the agenda, if there is one, and then the whole course.
func (s *site) contents(r *route.Route) []group {
	stops := r.Stops()
	groups := []group{{Entries: []entry{s.entry(r, stops[0])}}}
	if r.OnAgenda() {
		agenda := group{Title: "Your agenda", Counted: true}
		for _, stop := range stops[1:] {
			agenda.Entries = append(agenda.Entries, s.entry(r, stop))
		}
		groups = append(groups, agenda)
	}
	for _, c := range s.manifest.Chapters {
		groups = append(groups, s.chapter(r, c))
	}
	groups = append(groups, group{Entries: []entry{
		{Title: "Debugging", Name: "chapters/DEBUGGING.md"},
		{Title: "Glossary", Name: "chapters/GLOSSARY.md"},
		{Title: "The library's manual", Name: "docs/README.md"},
	}})
	for i, g := range groups {
		groups[i].Entries = slices.DeleteFunc(g.Entries, func(e entry) bool { return !s.files.isFile(e.Name) })
	}
	return groups
}

func (s *site) chapter(r *route.Route, c *route.Chapter) group {
	g := group{Title: c.Title, Counted: !r.OnAgenda(), dir: path.Join("chapters", c.Dir)}
	if c.Project == "" {
		g.Title = c.ID + ". " + c.Title
	}
	var section *route.Section
	for _, stop := range r.All() {
		if stop.Chapter != c {
			continue
		}
		e := s.entry(r, stop)
		if stop.Section != section {
			section, e.Part = stop.Section, stop.Section.Caption()
		}
		g.Entries = append(g.Entries, e)
	}
	g.Entries = append(g.Entries, entry{Title: "Reference", Name: path.Join(g.dir, "REFERENCE.md"), Part: "See also"})
	return g
}

func (s *site) entry(r *route.Route, stop *route.Stop) entry {
	e := entry{Title: stop.Title, Name: s.pageOf(stop)}
	if stop.Kind == route.Introduction {
		text, _ := s.files.text(stop.Page) // The contents leave out a page that is missing.
		e.Title, e.Note = "Introduction", fmt.Sprintf("%d min read", route.ReadingMinutes(text))
	}
	if stop.Kind == route.Lesson {
		e.ID, e.Note = stop.Exercise.ID, fmt.Sprintf("%d min", r.Minutes(stop.Exercise))
		if e.Optional = !r.LeadsTo(stop); e.Optional {
			e.Note = "optional"
		}
	}
	return e
}

// pageOf returns the file that the book shows for a stop.
func (s *site) pageOf(stop *route.Stop) string {
	if stop.Kind == route.Welcome && s.files.isFile(welcome) {
		return welcome
	}
	return stop.Page
}

// stopAt is the inverse of pageOf. It returns nil for a file that is not on the route.
func (s *site) stopAt(name string) *route.Stop {
	if name == welcome {
		name = readme
	}
	return s.reading().route.At(name)
}

// resume returns the page at which the learner continues, unless they have not begun or have finished.
func (s *site) resume() (e entry, ok bool) {
	r := s.reading()
	stop := r.route.Resume()
	if isNewcomer := r.learner.Tested == "" && len(r.learner.Passes) == 0; stop == nil || isNewcomer {
		return entry{}, false
	}
	return entry{Title: stop.Title, Name: stop.Page}, true
}

// order returns the table of contents as one list.
func (s *site) order() []entry {
	var all []entry
	for _, g := range s.reading().contents {
		all = append(all, g.Entries...)
	}
	return all
}

// contains reports whether the named file belongs to g.
func (g group) contains(name string) bool {
	return strings.HasPrefix(name, g.dir+"/") || slices.ContainsFunc(g.Entries, func(e entry) bool { return e.Name == name })
}
