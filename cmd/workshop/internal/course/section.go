package course

import "fmt"

// A Section is a run of a chapter's exercises. An optional one is a track.
type Section struct {
	First string // the ID of its first exercise
	Title string
	Goal  string // one sentence: what it ends with
	Page  string // its introduction, relative to the chapter's directory; empty if the chapter's README introduces it
	Track bool   // it is optional as a whole, and ends the chapter
}

// Caption returns the title, and marks a track as optional. It precedes the section's exercises in a list.
func (s *Section) Caption() string {
	if s.Track {
		return "Optional track: " + s.Title
	}
	return s.Title
}

// InTrack reports whether e belongs to a track.
func (e *Exercise) InTrack() bool { return e.section != nil && e.section.Track }

// Section returns the section that e belongs to, or nil.
func (e *Exercise) Section() *Section { return e.section }

// divide assigns the exercises of c to its sections.
func (c *Chapter) divide() error {
	var current *Section
	rest := c.Sections
	for _, e := range c.Exercises {
		if len(rest) > 0 && rest[0].First == e.ID {
			current, rest = rest[0], rest[1:]
		}
		e.section = current
	}
	if len(rest) > 0 {
		return fmt.Errorf("course: %s: section %q begins with %q, which is not an exercise after those of the section before",
			c.contents(), rest[0].Title, rest[0].First)
	}
	return nil
}
