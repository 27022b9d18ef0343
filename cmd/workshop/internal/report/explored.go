package report

import (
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

// An explored is a failure that testkit.Explore logged, and that the test then reported in its own words. Its trace replaces the log.
type explored struct {
	rest   []suite.Part // the test's output without Explore's entry
	advice int          // the index in rest of the test's advice
	run    *trace.Trace
}

// exploredIn returns the failure in the output of a test whose trace is in file, or nil.
func exploredIn(output []suite.Part, file string) *explored {
	x := &explored{advice: -1}
	isLogged := false
	for _, part := range output {
		if part.Role == suite.Explored {
			isLogged = true
			continue
		}
		if part.Role == suite.Advice && isLogged {
			x.advice = len(x.rest)
		}
		x.rest = append(x.rest, part)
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
	for _, line := range x.run.Failure.Mistakes {
		if !strings.Contains(said, terminal.SingleSpaced(line)) {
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
	if caveat := x.run.Failure.Caveat; caveat != "" {
		remarks = append(remarks, remark{text: caveat})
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
	for _, r := range nearFaults(&terminal.Terminal{}, x.run.Failure.Table) {
		steps = append(steps, terminal.SingleSpaced(r.text))
	}
	return steps
}

// rows returns what the test's report takes from the trace. The rest is left to its page.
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
	p.rows = append(p.rows, nearFaults(term, x.run.Failure.Table)...)
	for _, r := range x.remarks() {
		addParagraphs("\n" + r.text)
		for _, item := range r.items {
			p.add(list{margin: tableIndent, noun: "item"}.row(term.Wrap("- "+item, tableIndent), 1))
		}
	}
	return p.rows
}

// nearFaults returns the steps that are around a fault, or the last ones if there is none.
func nearFaults(term *terminal.Terminal, steps []trace.Row) (near []row) {
	var faults []int
	for i, step := range steps {
		if step.IsFault {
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
		letters := []rune(reportIndent + strings.TrimRight(step.Text, " "))
		if len(letters) > width {
			letters = append(letters[:width-1], '…')
		}
		near = append(near, stepList().row(string(letters), i-last)) // the first row also stands for the steps before it
		last = i
	}
	return near
}
