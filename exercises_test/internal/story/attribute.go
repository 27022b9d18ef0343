package story

import (
	"flag"
	"fmt"
	"strings"
	"unicode"
)

// maxAttribute limits an attribute's value, in bytes, because go test -json splits a line of more than 1,024.
const maxAttribute = 800

// publish reports the parts of f as test attributes, so that the workshop command need not parse the report.
// It does so only under go test -json, because they would repeat the report in the output of go test -v.
func (s *Story) publish(f Failure) {
	if flag.Lookup("test.v").Value.String() != "test2json" {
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
