// Package patch creates and applies unified diffs of a single file.
//
// A hunk is located by its content alone. Line numbers and spacing are ignored, so a patch
// keeps applying when other parts of the file change, and can be edited by hand without
// recounting lines.
package patch

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/internal/linediff"
)

const (
	around = 3 // lines of context that Make writes, unless a hunk needs more to be unique
	fuzz   = 2 // lines of context that Apply may ignore at each end of a hunk
)

// Make returns a patch that turns before into after, or "" if they have the same lines.
// The name appears in the patch's header.
func Make(name, before, after string) string {
	diff, old := linediff.Lines(before, after), split(before)
	ambiguous := func(h linediff.Hunk) bool { return len(find(old, h.Lines)) > 1 }
	hunks := linediff.Hunks(diff, around)
	for n := around + 1; slices.ContainsFunc(hunks, ambiguous) && n <= len(diff); n++ {
		hunks = linediff.Hunks(diff, n)
	}
	if len(hunks) == 0 {
		return ""
	}
	var out strings.Builder
	fmt.Fprintf(&out, "--- a/%s\n+++ b/%[1]s\n", name)
	for _, h := range hunks {
		fmt.Fprintf(&out, "@@ -%d,%d +%d,%d @@%s\n", h.Before, len(without(h.Lines, linediff.After)),
			h.After, len(without(h.Lines, linediff.Before)), heading(old[:h.Before-1]))
		for _, line := range h.Lines {
			out.WriteString(strings.TrimRight(string(line.Kind)+line.Text, " ") + "\n")
		}
	}
	return out.String()
}

// heading returns the suffix of a hunk's header, which names the top-level declaration
// that is still open after lines.
func heading(lines []string) string {
	for _, line := range slices.Backward(lines) {
		if line == "" || line[0] == '\t' {
			continue
		}
		if declaration, ok := strings.CutSuffix(line, " {"); ok {
			return " " + declaration
		}
		break
	}
	return ""
}

// Apply returns text with patch applied. Each hunk must match exactly one place in text,
// and the hunks must be in order.
func Apply(text, patch string) (string, error) {
	hunks, err := parse(patch)
	if err != nil {
		return "", err
	}
	old, next := split(text), 0
	var out []string
	for _, h := range hunks {
		lines, places := h.lines, find(old, h.lines)
		for i := 0; i < fuzz && len(places) == 0; i++ {
			lines = trim(lines)
			places = find(old, lines)
		}
		switch {
		case len(places) != 1:
			return "", fmt.Errorf("the hunk on line %d of the patch matches %d places, want 1", h.at, len(places))
		case places[0] < next:
			return "", fmt.Errorf("the hunk on line %d of the patch does not come after the previous hunk", h.at)
		}
		out, next = append(out, old[next:places[0]]...), places[0]
		for _, line := range lines {
			switch line.Kind {
			case linediff.Both:
				out = append(out, old[next])
				next++
			case linediff.Before:
				next++
			case linediff.After:
				out = append(out, line.Text)
			}
		}
	}
	return strings.Join(append(out, old[next:]...), "\n") + "\n", nil
}

type hunk struct {
	at    int // the line of its header in the patch
	lines []linediff.Line
}

func parse(patch string) ([]hunk, error) {
	var hunks []hunk
	for i, line := range split(patch) {
		if line == "" {
			line = " " // a blank line of context
		}
		switch kind := linediff.Kind(line[0]); {
		case strings.HasPrefix(line, "@@"):
			hunks = append(hunks, hunk{at: i + 1})
		case len(hunks) == 0: // the file header
		case kind == linediff.Both || kind == linediff.Before || kind == linediff.After:
			last := &hunks[len(hunks)-1]
			last.lines = append(last.lines, linediff.Line{Kind: kind, Text: line[1:]})
		default:
			return nil, fmt.Errorf("line %d of the patch must start with a space, +, - or @@", i+1)
		}
	}
	if len(hunks) == 0 {
		return nil, errors.New("the patch has no hunks")
	}
	return hunks, nil
}

// find returns each index in old at which the hunk's context and removed lines appear.
func find(old []string, hunk []linediff.Line) []int {
	want := without(hunk, linediff.After)
	same := func(text string, line linediff.Line) bool {
		return slices.Equal(strings.Fields(text), strings.Fields(line.Text))
	}
	var places []int
	for i := 0; i+len(want) <= len(old); i++ {
		if slices.EqualFunc(old[i:i+len(want)], want, same) {
			places = append(places, i)
		}
	}
	return places
}

// trim drops one line of context from each end of a hunk.
func trim(hunk []linediff.Line) []linediff.Line {
	if len(hunk) > 0 && hunk[0].Kind == linediff.Both {
		hunk = hunk[1:]
	}
	if last := len(hunk) - 1; last >= 0 && hunk[last].Kind == linediff.Both {
		hunk = hunk[:last]
	}
	return hunk
}

func without(lines []linediff.Line, kind linediff.Kind) []linediff.Line {
	return slices.DeleteFunc(slices.Clone(lines), func(line linediff.Line) bool { return line.Kind == kind })
}

func split(text string) []string {
	var lines []string
	for line := range strings.Lines(text) {
		lines = append(lines, strings.TrimRight(line, "\r\n"))
	}
	return lines
}
