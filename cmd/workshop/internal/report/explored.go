package report

import (
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/trace"
)

const (
	maxRows  = 7   // steps of a run that are shown, unless it has more faults
	rowWidth = 110 // as in the tables of other reports
)

var (
	stepRow = regexp.MustCompile(`^ +\d+\.\d{3}s  `)
	phase   = regexp.MustCompile(`^(Run|Check): `)
)

// An explored is a failure that testkit.Explore logged, and that the test then reported in its own words. Explore is part
// of the library and announces no parts, so its table of steps is read from its log.
type explored struct {
	log    []string     // Explore's entry in the test's output
	rest   []suite.Part // the output without that entry
	advice int          // the index in rest of the test's advice
	run    *trace.Trace
}

// exploredIn returns the failure in the output of a test whose trace is in file, or nil.
func exploredIn(output []suite.Part, file string) *explored {
	x := &explored{advice: -1}
	for _, part := range output {
		if part.Role == suite.Other && x.log == nil {
			x.log, part.Lines = cutExploreLog(part.Lines)
		}
		if part.Role == suite.Advice && x.log != nil {
			x.advice = len(x.rest)
		}
		if len(part.Lines) > 0 {
			x.rest = append(x.rest, part)
		}
	}
	if x.advice < 0 {
		return nil
	}
	var err error
	if x.run, err = trace.ReadFile(file); err != nil || x.run.Schedule == "" || x.run.Failure == nil {
		return nil
	}
	return x
}

// unreported returns the mistakes that Explore found and the test doesn't look for.
func (x *explored) unreported() (mistakes []string) {
	said := terminal.SingleSpaced(strings.Join(suite.LinesOf(x.rest), " "))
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

// A remark is something else that Explore noticed. Its text may head a list.
type remark struct {
	text  string
	items []string
}

func (x *explored) remarks() (remarks []remark) {
	if problems := x.run.Failure.Problems; len(problems) > 0 {
		remarks = append(remarks, remark{"During the run:", problems})
	}
	if missing := x.run.Failure.Missing; len(missing) > 0 {
		remarks = append(remarks, remark{"These steps happen without faults, but not in this run:", missing})
	}
	if i := slices.IndexFunc(x.log, containing("The replay differed")); i >= 0 {
		remarks = append(remarks, remark{text: strings.TrimSpace(x.log[i])})
	}
	return remarks
}

// notes returns the paragraphs that the book shows besides the test's report.
func (x *explored) notes() []string {
	notes := slices.Concat(x.unreported(), x.faults())
	for _, r := range x.remarks() {
		notes = append(notes, strings.Join(append([]string{r.text}, r.items...), "\n- "))
	}
	return notes
}

// steps returns the steps around the faults, without their alignment.
func (x *explored) steps() (steps []string) {
	for _, r := range nearFaults(&terminal.Terminal{}, x.log) {
		steps = append(steps, terminal.SingleSpaced(r.text))
	}
	return steps
}

// rows returns what the test's report takes from Explore's log. The rest is left to the trace.
func (x *explored) rows(term *terminal.Terminal) []row {
	p := &page{term: term}
	addParagraphs := func(paragraphs ...string) {
		for _, text := range paragraphs {
			p.printf("%s\n", term.Wrap(text, reportIndent))
		}
	}
	addParagraphs(x.unreported()...)
	p.printf("\n")
	addParagraphs(x.faults()...)
	p.printf("\n")
	p.rows = append(p.rows, nearFaults(term, x.log)...)
	for _, r := range x.remarks() {
		addParagraphs("\n" + r.text)
		for _, item := range r.items {
			p.add(list{margin: tableIndent, noun: "item"}.row(term.Wrap("- "+item, tableIndent), 1))
		}
	}
	return p.rows
}

func containing(text string) func(line string) bool {
	return func(line string) bool { return strings.Contains(line, text) }
}

// cutExploreLog separates the log entry in which Explore reports a failure, if there is one, from the rest of output.
func cutExploreLog(output []string) (log, rest []string) {
	continues := func(line string) bool { return strings.HasPrefix(line, reportIndent+reportIndent) || line == "" }
	start := slices.IndexFunc(output, containing("testkit: the scenario failed "))
	if start < 0 {
		return nil, output
	}
	end := start + 1
	for start > 0 && continues(output[start]) {
		start--
	}
	for end < len(output) && continues(output[end]) {
		end++
	}
	return output[start:end], slices.Concat(output[:start], output[end:])
}

// nearFaults returns the rows of the log's table that are around a fault, or the last rows if there is none.
func nearFaults(term *terminal.Terminal, log []string) (near []row) {
	steps := slices.DeleteFunc(slices.Clone(log), func(line string) bool { return !stepRow.MatchString(line) })
	var faults []int
	for i, step := range steps {
		if strings.Contains(step, "  FAULT  ") {
			faults = append(faults, i)
		}
	}
	reach := (maxRows/max(len(faults), 1) - 1) / 2
	if len(faults) == 0 {
		faults = []int{len(steps) - 1 - reach}
	}
	width := rowWidth
	if term.Width > 0 {
		width = min(width, max(term.Width-1, terminal.MinWidth))
	}
	last := -1
	for i, step := range steps {
		if !slices.ContainsFunc(faults, func(fault int) bool { return fault-reach <= i && i <= fault+reach }) {
			continue
		}
		if last >= 0 && i > last+1 {
			near = append(near, stepList().row(tableIndent+"…", i-1-last))
			last = i - 1
		}
		letters := []rune(strings.TrimRight(strings.TrimPrefix(step, reportIndent), " "))
		if len(letters) > width {
			letters = append(letters[:width-1], '…')
		}
		near = append(near, stepList().row(string(letters), i-last)) // the first row also stands for the steps before it
		last = i
	}
	return near
}
