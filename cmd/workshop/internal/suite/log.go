package suite

import (
	"cmp"
	"strings"
)

// A Part is a run of lines in a test's output that have one role. Package story announces the parts of its reports.
type Part struct {
	Role  Role
	Value string // depends on Role
	Lines []string
}

// A Role is what a [Part] contributes to a report.
type Role string

// The roles, in the order of a report.
const (
	Other   Role = ""        // not part of a report
	Text    Role = "text"    // the claim and what happened; Value is the ID of an exercise that the lines may name
	Heading Role = "heading" // of the table of steps
	Earlier Role = "earlier" // the row that stands for the first steps; Value is their number
	Step    Role = "step"    // one row of the table
	Advice  Role = "advice"  // begins with a blank line
	Trace   Role = "trace"
	Replay  Role = "replay" // Value is the command, without its exercise
	Read    Role = "read"
	Hint    Role = "hint"
)

// Explored is the role of the log entry in which testkit.Explore reports a failure. It is not part of a report.
const Explored Role = "explored"

// Parts returns all of t's output.
func (t *Test) Parts() []Part { return t.partsOf(func(int) bool { return true }) }

// Log returns t's output without what the code printed in any run.
func (t *Test) Log() []Part {
	isPrinted := t.printedSet()
	return t.partsOf(func(i int) bool { return !isPrinted[t.Output[i]] })
}

// Story is like [Test.Log], but also omits the race detector's reports, and any crash output that follows
// the test's last report. It returns nil if the test printed no report.
func (t *Test) Story() []Part {
	end := 0
	for i, part := range t.announced {
		if part.Role != Explored {
			end = max(end, i+1)
		}
	}
	isPrinted, isRace := t.printedSet(), inRaceReport(t.Output)
	return t.partsOf(func(i int) bool { return i < end && !isRace[i] && !isPrinted[t.Output[i]] })
}

// LinesOf returns the lines of parts.
func LinesOf(parts []Part) (lines []string) {
	for _, p := range parts {
		lines = append(lines, p.Lines...)
	}
	return lines
}

// partsOf groups the lines of t.Output whose indexes satisfy keep.
func (t *Test) partsOf(keep func(i int) bool) (parts []Part) {
	var current *Part
	for i, line := range t.Output {
		if !keep(i) {
			continue
		}
		if next := t.announced[i]; len(parts) == 0 || next != current {
			current = next
			parts = append(parts, *cmp.Or(next, &Part{Role: Other}))
		}
		last := &parts[len(parts)-1]
		last.Lines = append(last.Lines, line)
	}
	return parts
}

// beginPart handles the attribute that announces a part. An empty one ends the report.
func (t *Test) beginPart(attribute string) {
	t.part = nil
	if role, value, _ := strings.Cut(attribute, " "); role != "" {
		t.part = &Part{Role: Role(role), Value: value}
	}
}

// raceRule begins and ends a report of the race detector.
const raceRule = "=================="

// inRaceReport reports for each line whether it is part of a report of the race detector.
func inRaceReport(lines []string) []bool {
	in, isOpen := make([]bool, len(lines)), false
	for i, line := range lines {
		switch {
		case isOpen:
			in[i], isOpen = true, line != raceRule
		case line == raceRule && i+1 < len(lines) && lines[i+1] == "WARNING: DATA RACE":
			in[i], isOpen = true, true
		}
	}
	return in
}
