// Package linediff compares two texts line by line.
//
// Time and memory grow with the product of the two line counts, which is acceptable for
// handwritten files.
package linediff

import (
	"regexp"
	"slices"
	"strings"
)

// Kind indicates which of the two texts a line appears in.
type Kind byte

// Each kind's value is the line's prefix in a unified diff.
const (
	Both   Kind = ' '
	Before Kind = '-'
	After  Kind = '+'
)

// Ignored marks a line that only the first text has, but that doesn't count as a change.
const Ignored Kind = '~'

// Line is one line of a diff.
type Line struct {
	Kind Kind
	Text string
}

// Lines returns the diff from before to after, based on a longest common subsequence of
// their lines. It treats CRLF and LF line endings as equal.
func Lines(before, after string) []Line {
	a, b := split(before), split(after)
	common := lengths(a, b)
	var lines []Line
	i, j := 0, 0
	for i < len(a) || j < len(b) {
		switch {
		case i < len(a) && j < len(b) && a[i] == b[j]:
			lines = append(lines, Line{Both, a[i]})
			i, j = i+1, j+1
		case j == len(b) || i < len(a) && common[i+1][j] >= common[i][j+1]:
			lines = append(lines, Line{Before, a[i]})
			i++
		default:
			lines = append(lines, Line{After, b[j]})
			j++
		}
	}
	return lines
}

var instruction = regexp.MustCompile(`^\s*// (Add your|Define your|Replace) `)

// IgnoreInstructions returns a diff in which the comments that a learner has left over from a stub, such as "Add your code here",
// are [Ignored].
func IgnoreInstructions(lines []Line) []Line {
	lines = slices.Clone(lines)
	for i, line := range lines {
		if line.Kind == Before && instruction.MatchString(line.Text) {
			lines[i].Kind = Ignored
		}
	}
	return lines
}

// lengths returns a table whose entry [i][j] is the length of the longest common
// subsequence of a[i:] and b[j:].
func lengths(a, b []string) [][]int {
	table := make([][]int, len(a)+1)
	for i := range table {
		table[i] = make([]int, len(b)+1)
	}
	for i, before := range slices.Backward(a) {
		for j, after := range slices.Backward(b) {
			if before == after {
				table[i][j] = table[i+1][j+1] + 1
			} else {
				table[i][j] = max(table[i+1][j], table[i][j+1])
			}
		}
	}
	return table
}

func split(text string) []string {
	text = strings.TrimSuffix(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
	if text == "" {
		return nil
	}
	return strings.Split(text, "\n")
}

// Hunk is a group of changed lines with their context.
type Hunk struct {
	Before, After int // 1-based line numbers at which the hunk starts
	Lines         []Line
}

// Hunks groups a diff into hunks, keeping around lines of context on each side of a
// change.
func Hunks(lines []Line, around int) []Hunk {
	var hunks []Hunk
	near := closeTo(lines, around)
	before, after, open := 1, 1, false
	for i, line := range lines {
		if near[i] {
			if !open {
				hunks = append(hunks, Hunk{Before: before, After: after})
			}
			last := &hunks[len(hunks)-1]
			last.Lines = append(last.Lines, line)
		}
		open = near[i]
		if line.Kind != After {
			before++
		}
		if line.Kind == After || line.Kind == Both {
			after++
		}
	}
	return hunks
}

// closeTo marks the lines that are within around lines of a change.
func closeTo(lines []Line, around int) []bool {
	near := make([]bool, len(lines))
	for i, line := range lines {
		if line.Kind == Both || line.Kind == Ignored {
			continue
		}
		for k := max(i-around, 0); k <= min(i+around, len(lines)-1); k++ {
			near[k] = true
		}
	}
	return near
}

// Pair is one row of a side-by-side diff. A side with no line is empty.
type Pair struct {
	Left, Right     string
	InLeft, InRight bool
	Changed         bool
	LeftAt, RightAt int // 1-based line numbers
}

// Pairs arranges a diff in two columns, with removed lines next to the lines that
// replaced them.
func Pairs(lines []Line) []Pair {
	var pairs []Pair
	left, right := 0, 0
	for i := 0; i < len(lines); {
		if lines[i].Kind == Both {
			left, right = left+1, right+1
			text := lines[i].Text
			pairs = append(pairs, Pair{Left: text, Right: text, InLeft: true, InRight: true, LeftAt: left, RightAt: right})
			i++
			continue
		}
		if lines[i].Kind == Ignored {
			left++
			pairs = append(pairs, Pair{Left: lines[i].Text, InLeft: true, LeftAt: left})
			i++
			continue
		}
		var removed, added []string
		for ; i < len(lines) && (lines[i].Kind == Before || lines[i].Kind == After); i++ {
			if lines[i].Kind == Before {
				removed = append(removed, lines[i].Text)
			} else {
				added = append(added, lines[i].Text)
			}
		}
		for k := range max(len(removed), len(added)) {
			p := Pair{Changed: true}
			if k < len(removed) {
				left++
				p.Left, p.InLeft, p.LeftAt = removed[k], true, left
			}
			if k < len(added) {
				right++
				p.Right, p.InRight, p.RightAt = added[k], true, right
			}
			pairs = append(pairs, p)
		}
	}
	return pairs
}
