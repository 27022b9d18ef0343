package report

import (
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// Print prints the whole report of v.
func (v *Verdict) Print(term *terminal.Terminal) {
	if v.Lab == nil {
		v.layOut(term).print()
		return
	}
	printStages(term, v.Result)
	p := &page{term: term}
	v.addHistory(p)
	p.print()
}

// Fit returns the report of v and its luck notice, shortened to the given number of rows if the terminal's size is known.
func (v *Verdict) Fit(term *terminal.Terminal, rows int) string {
	if v.Lab != nil {
		return v.fitStages(term, rows)
	}
	p := v.layOut(term)
	v.addLuckNotice(p)
	full := term.Suggest(terminal.FullReportKey, "go tool workshop test "+v.Exercise.Name())
	p.shorten(rows, term.Paint(terminal.Faint, "See the full report: "+full))
	return p.String()
}

// PrintFailure prints the crash or the failure of v, without the list of tests. The opening introduces a failure.
func (v *Verdict) PrintFailure(term *terminal.Terminal, opening string) {
	p := &page{term: term}
	if v.Crash != nil {
		v.addCrash(p)
	} else if v.Failure != nil {
		v.addPrints(p, v.Failure)
		v.addNews(p)
		p.printf("%s\n", opening)
		v.addFailure(p)
	}
	v.addHistory(p)
	p.print()
}

func (v *Verdict) layOut(term *terminal.Terminal) *page {
	p, e := &page{term: term}, v.Exercise
	p.printf("%s", partsNotice(term, v.Result))
	switch v.Kind {
	case Passed:
		v.addPrints(p, nil)
		p.printf("%s\n", v.PassLine(term))
		if v.RaceSkipReason != "" {
			p.printf("%s\n", term.Wrap("Not checked for data races: "+v.RaceSkipReason, ""))
		}
		if v.skipsOptionalRound() {
			p.printf("To begin the optional round: go tool workshop test -run Optional %s\n", e.Name())
		}
		p.printf("%s", RestOfLab(e))
	case BuildsOnUnsolved:
		p.printf("%s\n\n", v.headline(term, terminal.Red, "it runs code that has not passed its own tests"))
		p.printf("%s", unsolvedList(v.Unsolved))
	case Crashed:
		v.addCrash(p)
		if v.Crash.Kind != diagnose.Untested && !e.IsStage() {
			p.printf("\n")
			p.add(row{text: "Other exercises are not affected.", rank: optional})
		}
	case SelectedPassed:
		v.addPrints(p, nil)
		p.printf("%s\n", v.scoreLine(term))
		p.printf("To finish the exercise, run them all: %s\n", term.Suggest(terminal.RunKey, "go tool workshop test "+e.Name()))
	case AwaitsStub, NotStarted, Failed:
		v.addPrints(p, v.Failure)
		v.addNews(p)
		p.printf("%s\n", v.scoreLine(term))
		if !v.stoppedAtStub {
			p.printf("\n")
			v.addTests(p, v.roomForTests(term))
		}
		v.addFailure(p)
	}
	v.addHistory(p)
	return p
}

// PassLine returns one line that says that v's exercise passes.
func (v *Verdict) PassLine(term *terminal.Terminal) string {
	return v.headline(term, terminal.Green, v.passSummary())
}

func (v *Verdict) headline(term *terminal.Terminal, color, summary string) string {
	return term.Paint(terminal.Bold, v.Exercise.Title+":") + " " + term.Paint(color, summary)
}

func (v *Verdict) scoreLine(term *terminal.Terminal) string {
	return term.Paint(terminal.Bold, v.Exercise.Title+":") + " " + v.Score()
}

// roomForTests returns the number of lines that the failure leaves for the list of tests.
func (v *Verdict) roomForTests(term *terminal.Terminal) int {
	const firstScreen, top = 24, 2 // lines
	failure := &page{term: term}
	v.addFailure(failure)
	return firstScreen - top - strings.Count(failure.String(), "\n")
}

// addTests lists the tests. If they need more than room lines and one has failed, it lists
// the failures that fit, including the one that is explained, and counts the other tests.
func (v *Verdict) addTests(p *page, room int) {
	const minFailures = 3 // that are listed even if there is no room
	names := v.Selected()
	listsAll := v.Failure == nil || len(names) <= max(room, minFailures+1)
	folded, left := map[string]int{}, max(room-1, minFailures)-1
	for _, name := range names {
		t := v.Test(name)
		mark, color := status(t)
		switch {
		case listsAll, t == v.Failure:
		case mark == "FAIL" && left > 0:
			left--
		default:
			folded[mark]++
			continue
		}
		p.add(row{text: "  " + p.term.Paint(color, fmt.Sprintf("%-5s", mark)) + " " + PhraseOf(name), rank: optional})
	}
	if listsAll {
		return
	}

	var counts []string
	for _, group := range [][2]string{{"FAIL", "more failed"}, {"ok", "passed"}, {"skip", "skipped"}, {"-", "not run"}} {
		if n := folded[group[0]]; n > 0 {
			counts = append(counts, fmt.Sprint(n, " ", group[1]))
		}
	}
	p.add(row{text: "  " + p.term.Paint(terminal.Faint, "…     "+strings.Join(counts, ", ")), rank: optional})
}

// status returns the label of t in a list of tests, and its color.
func status(t *suite.Test) (mark, color string) {
	mark, color = "-", terminal.Faint // did not run
	if t != nil {
		switch t.Ended {
		case suite.Passed:
			mark, color = "ok", terminal.Green
		case suite.Skipped:
			mark = "skip"
		case suite.Failed:
			mark, color = "FAIL", terminal.Red
		}
	}
	return mark, color
}

// addFailure adds the report of the test that best explains the failures, and a question to think about.
func (v *Verdict) addFailure(p *page) {
	t, term := v.Failure, p.term
	if t == nil {
		return
	}
	p.printf("\n%s\n", term.Paint(terminal.Bold, PhraseOf(t.Name)))
	v.addLog(p, t.Log(), t.TraceFile)
	v.addCauses(p)
	if t.TraceFile != "" && !v.stoppedAtStub {
		p.printf("\n")
		p.add(row{text: "Step through this failure: " + v.traceCommand(term), rank: pointer})
		v.addSimulation(p, t)
	}
	if v.Misconception != nil { // a run can't show what the learner believes, so its Text is omitted
		p.printf("\n%s\n", term.Wrap("Ask yourself: "+v.Misconception.Question, ""))
	} else if v.matchError != nil {
		p.printf("\n%s\n", term.Wrap(v.matchError.Error(), ""))
	}
}

func (v *Verdict) addCauses(p *page) {
	if len(v.Causes) > 0 {
		p.printf("\n%s\n", p.term.Paint(terminal.Bold, "In your code:"))
	}
	for _, cause := range v.Causes {
		p.printf("%s\n", p.term.Wrap(cause, "  "))
	}
}

// addCrash explains why the tests could not run to completion. If the last test had
// already failed, its report comes first, because the crash may be only a consequence.
func (v *Verdict) addCrash(p *page) {
	term, crash, t := p.term, v.Crash, v.Crash.In
	v.addPrints(p, t)
	v.addNews(p)
	hadFailed := t != nil && t.Story() != nil
	if hadFailed {
		p.printf("%s\n\n", v.headline(term, terminal.Red, "a test failed, and the rest could not run"))
		p.printf("%s\n", term.Paint(terminal.Bold, PhraseOf(t.Name)))
		v.addLog(p, t.Story(), t.TraceFile)
		p.printf("\nAfter that failure: %s\n", term.Paint(terminal.Red, crash.Kind.Title()))
	} else {
		p.printf("%s\n\n", v.headline(term, terminal.Red, crash.Kind.Title()))
	}

	p.printf("%s\n", term.Wrap(crash.Message, "  "))
	for _, where := range crash.Where {
		p.printf("    %s\n", term.Paint(terminal.Faint, where))
	}
	if t != nil && !hadFailed {
		v.addCrashedTest(p, t)
	}
	v.addCauses(p)
}

// addCrashedTest names the test in which the crash happened, with its last steps and the command that reruns it.
func (v *Verdict) addCrashedTest(p *page, t *suite.Test) {
	after := ""
	if len(t.Steps) > 0 {
		after = ", after:"
	}
	p.printf("\nThis happened in %q%s\n", PhraseOf(t.Name), after)
	for _, step := range t.Steps {
		p.add(list{margin: reportIndent, noun: "step"}.row(p.term.Wrap(step, reportIndent), 1))
	}

	command := fmt.Sprintf("go tool workshop replay -run %s %d", t.Name, max(t.Seed, 1))
	if v.Crash.Kind == diagnose.Race {
		command = "go tool workshop test -race -run " + t.Name
	}
	p.printf("\n")
	p.add(v.replayRow(p.term, command))
}
