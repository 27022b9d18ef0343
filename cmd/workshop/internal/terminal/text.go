package terminal

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Series joins words as in "a, b or c".
func Series[T ~string](words []T, conjunction string) string {
	var text strings.Builder
	for i, word := range words {
		switch {
		case i > 0 && i == len(words)-1:
			text.WriteString(" " + conjunction + " ")
		case i > 0:
			text.WriteString(", ")
		}
		text.WriteString(string(word))
	}
	return text.String()
}

// SingleSpaced replaces each run of white space in text with one space, and trims it.
func SingleSpaced(text string) string { return strings.Join(strings.Fields(text), " ") }

// HoursAndMinutes formats a positive number of minutes, as in "2 hours 25 minutes".
func HoursAndMinutes(minutes int) string {
	count := func(n int, unit string) string {
		switch n {
		case 0:
			return ""
		case 1:
			return "1 " + unit
		}
		return fmt.Sprintf("%d %ss", n, unit)
	}
	return strings.TrimSpace(count(minutes/60, "hour") + " " + count(minutes%60, "minute"))
}

// ProgressBar returns a bar of 20 cells that shows done as a share of whole.
func ProgressBar(done, whole int) string {
	const width = 20
	n := 0
	if whole > 0 {
		n = max(done*width/whole, min(done, 1)) // the first step shows
	}
	return "[" + strings.Repeat("#", n) + strings.Repeat(".", width-n) + "]"
}

var escapeSequence = regexp.MustCompile("\x1b\\[[0-9;]*m")

// WithoutColor undoes [Terminal.Paint].
func WithoutColor(text string) string { return escapeSequence.ReplaceAllString(text, "") }

var terminalControl = regexp.MustCompile(`\x1b\[[0-?]*[ -/]*[@-~]|[\x00-\x08\x0b-\x1f\x7f]`)

// WithoutControls removes escape sequences from text, and all control characters except tabs and newlines.
func WithoutControls(text string) string { return terminalControl.ReplaceAllString(text, "") }

// RowsOfLines returns the number of rows that lines take on a terminal, which wraps the long ones.
func RowsOfLines(lines []string, columns int) (rows int) {
	for _, line := range lines {
		letters := utf8.RuneCountInString(WithoutColor(line))
		rows += max(1, (letters+columns-1)/columns)
	}
	return rows
}

// RowsOf returns the number of rows that text takes on a terminal, which wraps the long lines.
func RowsOf(text string, columns int) int {
	return RowsOfLines(strings.Split(strings.TrimSuffix(text, "\n"), "\n"), columns)
}
