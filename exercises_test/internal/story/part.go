package story

import (
	"fmt"
	"strings"
)

// A part is a run of lines that have one role in a report. The workshop command lays out and shortens a report by these
// roles, which package suite lists.
type part struct {
	role  string
	value string // what the lines say, if the workshop command needs that as data
	lines []string
}

type parts []part

func (ps parts) lines() (lines []string) {
	for _, p := range ps {
		lines = append(lines, p.lines...)
	}
	return lines
}

func (ps parts) String() string { return strings.Join(ps.lines(), "\n") + "\n" }

// print writes a report to the test's output. Under go test -json, an attribute announces each part, and an empty one ends the last.
func (s *Story) print(report parts) {
	for _, p := range report {
		s.announce(p.role + " " + p.value)
		for _, line := range p.lines {
			fmt.Fprintln(s.t.Output(), line)
		}
	}
	s.announce("")
}

func (s *Story) announce(part string) {
	if isReadByProgram() {
		s.attribute("part", strings.TrimSpace(part))
	}
}
