package report

import (
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// importance ranks the lines of a report. The lowest rank is the first to be left out.
type importance int

const (
	listedTest importance = iota // the status of each test, and commands that watch has no need for
	earlyStep
	spacing
	pointer // where to read on
	lateStep
	essential // the test's name, what happened, got and want, the advice, and what the code printed last
)

// lateSteps is the number of steps at the end of a table that rank as lateStep.
const lateSteps = 4

var (
	listedLine = regexp.MustCompile(`^  (ok|FAIL|skip|-|…)  |^    (trace|replay|hint):  |^Other exercises |` +
		`^Step through a simulation |^  (go tool workshop trace -run |(press|enter) s$)`)
	pointerLine = regexp.MustCompile(`^    read:  |^Step through `)
	tableHeader = regexp.MustCompile(`^ {6,}(step|time)  `)
	valueLine   = regexp.MustCompile(`^    (got|want):`)
)

// Shorten returns report if it fits in the given number of rows, or if the size is unknown. Otherwise it
// leaves out the least important lines, from the top, and appends notice. It keeps all essential lines.
func Shorten(report string, columns, rows int, notice string) string {
	lines := strings.Split(strings.TrimSuffix(report, "\n"), "\n")
	if columns <= 0 || rows <= 0 || terminal.RowsOfLines(lines, columns) <= rows {
		return report
	}
	ranks := rank(lines)
	lines, ranks = append(lines, notice), append(ranks, essential)
	for {
		least := slices.Min(ranks)
		fits := terminal.RowsOfLines(lines, columns) <= rows && least != listedTest // part of a list would mislead
		if fits || least == essential {
			return strings.Join(lines, "\n") + "\n"
		}
		i := slices.Index(ranks, least)
		lines, ranks = slices.Delete(lines, i, i+1), slices.Delete(ranks, i, i+1)
	}
}

// rank returns the importance of each line of a report.
func rank(lines []string) []importance {
	ranks := make([]importance, len(lines))
	var steps, printed []int
	inValues, inCrash := false, false // whether the paragraph has got and want, or the steps before a crash
	for i, line := range lines {
		line = terminal.WithoutColor(line)
		inValues = inValues || valueLine.MatchString(line)
		inTable := strings.HasPrefix(line, reportIndent+"  ") && !inValues
		switch {
		case line == "":
			ranks[i], inValues, inCrash = spacing, false, false
			if i > 0 && ranks[i-1] == listedTest {
				ranks[i] = listedTest
			}
		case listedLine.MatchString(line):
			ranks[i] = listedTest
		case strings.HasPrefix(line, printedMargin):
			ranks[i], printed = earlyStep, append(printed, i)
		case pointerLine.MatchString(line):
			ranks[i] = pointer
		case tableHeader.MatchString(line):
			ranks[i] = lateStep
		case inTable, inCrash:
			ranks[i], steps = earlyStep, append(steps, i)
		default:
			ranks[i], inCrash = essential, strings.HasPrefix(line, "This happened in ")
		}
	}
	for _, i := range steps[max(0, len(steps)-lateSteps):] {
		ranks[i] = lateStep
	}
	for _, i := range printed[max(0, len(printed)-lateSteps):] {
		ranks[i] = essential
	}
	return ranks
}
