package story

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	maxLines   = 25
	maxWidth   = 110 // for tables and values
	textWidth  = 76  // fits 80 columns after go test indents it by 4
	minWidth   = 30
	valueLines = 3 // maximum lines per value
)

// widthVariable is the environment variable that overrides the terminal width.
const widthVariable = "WORKSHOP_WIDTH"

// tableWidth returns the maximum width of a table or value.
func tableWidth() int {
	columns, err := strconv.Atoi(os.Getenv(widthVariable))
	if err != nil {
		return maxWidth
	}
	const indent = 6 // added by go test and by report
	return min(maxWidth, max(columns-indent, minWidth))
}

// proseWidth returns the maximum width of running text.
func proseWidth() int { return min(textWidth, tableWidth()) }

// headline returns the claim, wrapped to fit.
func (s *Story) headline() string { return strings.Join(wrap(s.claim, proseWidth()), "\n") }

// report formats the report for f. If page is not empty, it is the file that shows the trace.
func (s *Story) report(f Failure, page string) parts {
	width := proseWidth()
	var values []string
	if f.Got != nil || f.Want != nil {
		values = slices.Concat([]string{""}, field("got", f.Got), field("want", f.Want))
	}
	head := parts{
		{role: "text", lines: wrap(s.claim, width)},
		{role: "text", value: f.awaits, lines: wrap(f.Happened, width)},
		{role: "text", lines: append(values, wrap(f.difference, width)...)},
	}

	tail := parts{{role: "advice", lines: append([]string{""}, wrap(f.Lesson, width)...)}}
	if page != "" {
		tail = append(tail, part{role: "trace", lines: []string{"trace:   " + page}})
	}
	tail = append(tail,
		part{role: "replay", value: s.replayCommand(), lines: []string{"replay:  " + s.replay()}},
		part{role: "read", lines: []string{"read:    " + s.place.readme(f.Read)}})
	if !s.place.hintless {
		tail = append(tail, part{role: "hint", lines: []string{"hint:    go tool workshop hint " + s.place.exercise}})
	}

	const around = 2 // a blank line, and the table's header or its "earlier" line
	table := s.focused(f.Happened, maxLines-len(head.lines())-len(tail.lines())-around-1)
	if len(table) > 0 {
		head = append(head, part{role: "text", lines: []string{""}})
	}
	for _, row := range table {
		for i := range row.lines {
			row.lines[i] = "  " + row.lines[i]
		}
	}
	return slices.Concat(head, table, tail)
}

// replay returns a command that reruns the test from any directory of the module. A test without a seed ignores the one that it is given.
func (s *Story) replay() string { return s.replayCommand() + " " + s.place.exercise }

// replayCommand is like [Story.replay], without the exercise.
func (s *Story) replayCommand() string {
	return fmt.Sprintf("go tool workshop replay -run %s %d", s.t.Name(), max(s.seed, 1))
}

// field formats a labeled value, truncating it to a few lines.
func field(name string, value any) []string {
	const hang = 6
	text := strings.ReplaceAll(fmt.Sprint(value), "\n", "; ")
	lines := wrap(text, tableWidth()-hang)
	if len(lines) == 0 {
		lines = []string{""}
	}
	if len(lines) > valueLines {
		lines = append(lines[:valueLines-1], "…")
	}
	for i := range lines {
		label := ""
		if i == 0 {
			label = name + ":"
		}
		lines[i] = strings.TrimRight(fmt.Sprintf("%-*s%s", hang, label, lines[i]), " ")
	}
	return lines
}

// wrap breaks text into lines at word boundaries. Text that fits on one line is returned
// unchanged, and empty text yields no lines.
func wrap(text string, width int) []string {
	if text != "" && utf8.RuneCountInString(text) <= width {
		return []string{text}
	}
	var lines []string
	line := ""
	for word := range strings.FieldsSeq(text) {
		if line != "" && utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > width {
			lines = append(lines, line)
			line = ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	if line != "" {
		lines = append(lines, line)
	}
	return lines
}
