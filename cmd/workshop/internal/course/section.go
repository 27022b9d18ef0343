package course

import (
	"fmt"
	"slices"
)

// A Section is a run of a chapter's exercises. Learners know it as a part of the chapter; it is unrelated to [Exercise.Parts].
type Section struct {
	First string // the ID of its first exercise
	Title string
	Goal  string // one sentence: what it ends with

	number int // from 1
}

// Heading returns the section's number and title. The chapter's README has the same heading.
func (s *Section) Heading() string { return fmt.Sprintf("Part %d: %s", s.number, s.Title) }

// Section returns the section that e belongs to, or nil if its chapter has none.
func (e *Exercise) Section() *Section { return e.section }

// divide assigns the exercises of c to its sections.
func (c *Chapter) divide() error {
	var current *Section
	rest := c.Sections
	for _, e := range c.Exercises {
		if len(rest) > 0 && rest[0].First == e.ID {
			current, rest = rest[0], rest[1:]
			current.number = 1 + slices.Index(c.Sections, current)
		}
		e.section = current
	}
	if len(rest) > 0 {
		return fmt.Errorf("course: %s: section %q begins with %q, which is not an exercise after those of the section before",
			c.contents(), rest[0].Title, rest[0].First)
	}
	return nil
}
