package main

import (
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/internal/trace"
)

const (
	reportIndent = "    " // of a test's output; go test doubles it after the first line of a log entry
	maxRows      = 7      // steps of a run that are shown, unless it has more faults
	rowWidth     = 110    // as in the tables of other reports
)

var (
	stepRow = regexp.MustCompile(`^ +\d+\.\d{3}s  `)
	phase   = regexp.MustCompile(`^(Run|Check): `)
)

// condense shortens the output of a test in which testkit.Explore logged a failure that the test then
// reported in its own words. The log's faults move into that report, and the rest of the log is
// left to the trace in file. Any other output is returned unchanged.
func condense(term *terminal, output []string, file string) []string {
	before, log, report := cutExploreLog(output)
	lesson := -1 // the blank line that precedes it
	for i, line := range report {
		if strings.TrimSpace(line) == "" {
			lesson = i
		}
	}
	run, err := trace.ReadFile(file)
	if lesson < 0 || err != nil || run.Schedule == "" || run.Failure == nil {
		return output
	}
	lines := slices.Concat(before, report[:lesson])
	add := func(text, indent string) { lines = append(lines, strings.Split(term.wrap(text, indent), "\n")...) }
	said := strings.Join(strings.Fields(strings.Join(report, " ")), " ")
	for line := range strings.Lines(run.Failure.Happened) { // Explore also finds mistakes that the test doesn't look for
		if !strings.Contains(said, strings.Join(strings.Fields(phase.ReplaceAllString(line, "")), " ")) {
			add(line, reportIndent)
		}
	}
	lines = append(lines, "")
	add("Schedule: "+run.Schedule, reportIndent)
	add(run.Failure.Lesson, reportIndent)
	lines = append(append(lines, ""), nearFaults(term, log)...)
	for _, list := range []struct {
		heading string
		items   []string
	}{{"During the run:", run.Failure.Problems}, {"These steps happen without faults, but not in this run:", run.Failure.Missing}} {
		if len(list.items) > 0 {
			lines = append(lines, "", reportIndent+list.heading)
			add("- "+strings.Join(list.items, "\n- "), reportIndent+"  ")
		}
	}
	if i := slices.IndexFunc(log, containing("The replay differed")); i >= 0 {
		add("\n"+log[i], reportIndent)
	}
	return append(lines, report[lesson:]...)
}

func containing(text string) func(line string) bool {
	return func(line string) bool { return strings.Contains(line, text) }
}

// cutExploreLog splits output around the log entry in which Explore reports a failure, if there is one.
func cutExploreLog(output []string) (before, log, after []string) {
	continues := func(line string) bool { return strings.HasPrefix(line, reportIndent+reportIndent) || line == "" }
	start := slices.IndexFunc(output, containing("testkit: the scenario failed "))
	if start < 0 {
		return output, nil, nil
	}
	end := start + 1
	for start > 0 && continues(output[start]) {
		start--
	}
	for end < len(output) && continues(output[end]) {
		end++
	}
	return output[:start], output[start:end], output[end:]
}

// nearFaults returns the rows of the log's table that are around a fault, or the last rows if there is none.
func nearFaults(term *terminal, log []string) (lines []string) {
	rows := slices.DeleteFunc(slices.Clone(log), func(line string) bool { return !stepRow.MatchString(line) })
	var faults []int
	for i, row := range rows {
		if strings.Contains(row, "  FAULT  ") {
			faults = append(faults, i)
		}
	}
	reach := (maxRows/max(len(faults), 1) - 1) / 2
	if len(faults) == 0 {
		faults = []int{len(rows) - 1 - reach}
	}
	width := rowWidth
	if term.width > 0 {
		width = min(width, max(term.width-1, minWidth))
	}
	last := -1
	for i, row := range rows {
		if !slices.ContainsFunc(faults, func(fault int) bool { return fault-reach <= i && i <= fault+reach }) {
			continue
		}
		if last >= 0 && i > last+1 {
			lines = append(lines, reportIndent+"  …")
		}
		letters := []rune(strings.TrimRight(strings.TrimPrefix(row, reportIndent), " "))
		if len(letters) > width {
			letters = append(letters[:width-1], '…')
		}
		lines, last = append(lines, string(letters)), i
	}
	return lines
}
