package story

import (
	"flag"
	"fmt"
	"strings"
	"unicode"
)

// maxAttribute limits an attribute's value, in bytes, because go test -json splits a line of more than 1,024.
const maxAttribute = 800

// isReadByProgram reports whether the test runs under go test -json. Attributes would clutter the output of go test -v.
func isReadByProgram() bool { return flag.Lookup("test.v").Value.String() == "test2json" }

// publish reports the facts of f as test attributes, so that the workshop command need not parse the report.
func (s *Story) publish(f Failure) {
	if !isReadByProgram() {
		return
	}
	s.attribute("claim", s.claim)
	s.attribute("happened", f.Happened+" "+f.difference)
	if f.Got != nil || f.Want != nil {
		s.attribute("got", fmt.Sprint(f.Got))
		s.attribute("want", fmt.Sprint(f.Want))
	}
	for _, step := range s.stepsAbout(f.Happened) {
		s.attribute("step", step)
	}
	s.attribute("advice", f.Lesson)
	s.attribute("section", f.Read)
}

// attribute reports text as a test attribute, which must be a single line.
func (s *Story) attribute(key, text string) {
	text = strings.Join(strings.FieldsFunc(strings.ReplaceAll(text, "\n", "; "), unicode.IsControl), " ")
	if len(text) > maxAttribute {
		text = strings.ToValidUTF8(text[:maxAttribute], "") + "…"
	}
	s.t.Attr(key, text)
}
