package course

import (
	"slices"

	"github.com/protocluster/workshop/internal/markdown"
)

// RealRunAnchor returns the anchor of the section in which the learner runs their solution to e outside the tests, or "".
func (e *Exercise) RealRunAnchor() string {
	const heading = "Run it for real"
	if !slices.Contains(e.Headings(), heading) {
		return ""
	}
	return Anchor(heading)
}

// Sections returns the sections of e's lesson.
func (e *Exercise) Sections() []markdown.Section {
	text, _ := e.readPage(e.Page()) // a missing lesson has no sections
	return markdown.Sections(text)
}

// Headings returns the headings in e's lesson, without its title.
func (e *Exercise) Headings() (all []string) {
	for _, s := range e.Sections() {
		if s.Level > 1 {
			all = append(all, s.Title)
		}
	}
	return all
}
