package report

import (
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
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

// An explored is a failure that testkit.Explore logged, and that the test then reported in its own words.
type explored struct {
	before, log, report []string // the parts of the test's output
	lesson              int      // the index of the blank line that precedes it in report
	run                 *trace.Trace
}

// exploredIn returns the failure in the output of a test whose trace is in file, or nil.
func exploredIn(output []string, file string) *explored {
	x := &explored{lesson: -1}
	x.before, x.log, x.report = cutExploreLog(output)
	for i, line := range x.report {
		if strings.TrimSpace(line) == "" {
			x.lesson = i
		}
	}
	var err error
	if x.run, err = trace.ReadFile(file); x.lesson < 0 || err != nil || x.run.Schedule == "" || x.run.Failure == nil {
		return nil
	}
	return x
}

// unreported returns the mistakes that Explore found and the test doesn't look for.
func (x *explored) unreported() (mistakes []string) {
	said := terminal.SingleSpaced(strings.Join(x.report, " "))
	for line := range strings.Lines(x.run.Failure.Happened) {
		if !strings.Contains(said, terminal.SingleSpaced(phase.ReplaceAllString(line, ""))) {
			mistakes = append(mistakes, strings.TrimSpace(line))
		}
	}
	return mistakes
}

// faults describes the faults of the run.
func (x *explored) faults() []string {
	return []string{"Schedule: " + x.run.Schedule, x.run.Failure.Lesson}
}

// remarks returns what else Explore noticed. Each remark is a line, which may head a list.
func (x *explored) remarks() (remarks []string) {
	add := func(heading string, items []string) {
		if len(items) > 0 {
			remarks = append(remarks, heading+"\n- "+strings.Join(items, "\n- "))
		}
	}
	add("During the run:", x.run.Failure.Problems)
	add("These steps happen without faults, but not in this run:", x.run.Failure.Missing)
	if i := slices.IndexFunc(x.log, containing("The replay differed")); i >= 0 {
		remarks = append(remarks, strings.TrimSpace(x.log[i]))
	}
	return remarks
}

// steps returns the steps around the faults, without their alignment.
func (x *explored) steps() (steps []string) {
	for _, row := range nearFaults(&terminal.Terminal{}, x.log) {
		steps = append(steps, terminal.SingleSpaced(row))
	}
	return steps
}

// condense shortens the output of a test that has an [explored] failure. The log's faults move into the test's report, and
// the rest of the log is left to the trace in file. Any other output is returned unchanged.
func condense(term *terminal.Terminal, output []string, file string) []string {
	x := exploredIn(output, file)
	if x == nil {
		return output
	}
	lines := slices.Concat(x.before, x.report[:x.lesson])
	add := func(indent string, paragraphs ...string) {
		for _, text := range paragraphs {
			lines = append(lines, strings.Split(term.Wrap(text, indent), "\n")...)
		}
	}
	add(reportIndent, x.unreported()...)
	lines = append(lines, "")
	add(reportIndent, x.faults()...)
	lines = append(append(lines, ""), nearFaults(term, x.log)...)
	for _, remark := range x.remarks() {
		heading, list, hasList := strings.Cut(remark, "\n")
		if add(reportIndent, "\n"+heading); hasList {
			add(reportIndent+"  ", list)
		}
	}
	return append(lines, x.report[x.lesson:]...)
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
func nearFaults(term *terminal.Terminal, log []string) (lines []string) {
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
	if term.Width > 0 {
		width = min(width, max(term.Width-1, terminal.MinWidth))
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
