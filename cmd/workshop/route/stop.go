package route

import (
	"cmp"
	"path"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// A Stop is a page of the course. No two stops share a page.
type Stop struct {
	Kind     Kind
	Title    string
	Page     string    // a Markdown file, relative to the course root
	Chapter  *Chapter  // nil for the welcome page
	Section  *Section  // nil outside sections
	Exercise *Exercise // that of a lesson, or the one that a lab follows; otherwise nil
}

// Kind is what a learner does at a [Stop].
type Kind int

// The kinds of stop.
const (
	Welcome      Kind = iota
	Introduction      // to a chapter or a section
	Lesson
	Lab
)

// layOut returns every stop of the course, in order.
func (r *Route) layOut() []*Stop {
	all := []*Stop{{Kind: Welcome, Title: "Welcome", Page: "README.md"}}
	for _, e := range r.course.Exercises() {
		chapter, section, previous := e.Chapter(), e.Section(), all[len(all)-1]
		dir := path.Dir(e.TextDir())
		if previous.Chapter != chapter {
			all = append(all, &Stop{Kind: Introduction, Title: chapter.Heading(), Page: path.Join(dir, "README.md"), Chapter: chapter})
		}
		add := func(kind Kind, title, page string, e *Exercise) {
			all = append(all, &Stop{Kind: kind, Title: title, Page: page, Chapter: chapter, Section: section, Exercise: e})
		}
		if section != nil && previous.Section != section && section.Page != "" {
			add(Introduction, section.Title, path.Join(dir, section.Page), nil)
		}
		add(Lesson, e.Title, e.Page(), e)
		if lab := r.LabAfter(e); lab != nil && lab.Page != e.Page() && (lab != e.Lab || !r.Bypasses(e)) {
			add(Lab, lab.Title, lab.Page, e)
		}
	}
	return all
}

// track returns the track that s belongs to, or nil.
func (s *Stop) track() *Section {
	if s.Section == nil || !s.Section.Track {
		return nil
	}
	return s.Section
}

func (s *Stop) opensTrack() bool { return s.Kind == Introduction && s.track() != nil }

func (s *Stop) isStretch() bool { return s.Exercise != nil && s.Exercise.Level == course.Stretch }

// Minutes returns the time that the learner's agenda gives to e, or else the estimate in the manifest.
func (r *Route) Minutes(e *Exercise) int { return cmp.Or(r.learner.Minutes[e.ID], e.Minutes) }

// ReadingMinutes estimates how long it takes to read a page, at 200 words a minute and rounded up.
func ReadingMinutes(text string) int {
	const wordsPerMinute = 200
	return (len(strings.Fields(text)) + wordsPerMinute - 1) / wordsPerMinute
}
