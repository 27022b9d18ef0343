package report

import (
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// addHistory ends a report with what the learner's earlier runs say about the failure.
func (v *Verdict) addHistory(p *page) {
	if notice := v.round.setback(); notice != "" {
		p.printf("\n%s\nReread %s#%s\n", p.term.Wrap(notice, ""), v.Exercise.Page(), v.round.anchor)
	}
	if len(v.Changes) > 0 {
		p.printf("\n%s", ChangeNotice(p.term, v.Exercise, v.Changes, ""))
	}
}

// ChangeNotice returns lines that give the reasons why an update changed the tests that e fails, or "" if there are none.
func ChangeNotice(term *terminal.Terminal, e *course.Exercise, reasons []string, indent string) string {
	if len(reasons) == 0 {
		return ""
	}
	lines := []string{term.Wrap("The tests of "+e.Title+" have changed since your solution passed:", indent)}
	for _, reason := range reasons {
		lines = append(lines, term.Wrap(reason, indent+"  "))
	}
	return strings.Join(lines, "\n") + "\n"
}

// PrintLuckNotice says that v.Earlier still counts, if there is such a failure.
func (v *Verdict) PrintLuckNotice(term *terminal.Terminal) {
	p := &page{term: term}
	v.addLuckNotice(p)
	p.print()
}

func (v *Verdict) addLuckNotice(p *page) {
	if v.Earlier == nil {
		return
	}
	p.printf("\n%s\n", p.term.Wrap(v.luckNotice(), ""))
	if v.Earlier.TraceFile != "" && v.Ended == suite.Passed { // otherwise the command opens the new failure
		p.add(row{text: "Step through that failure: " + v.traceCommand(p.term), rank: pointer})
	}
}

func (v *Verdict) luckNotice() string {
	return fmt.Sprintf("%s failed %q earlier, and your code hasn't changed. The failure still counts as a bug. "+
		"It may need a certain seed, a race, or a select that has several ready cases.", v.Exercise.Title, PhraseOf(v.Earlier.Name))
}

// PrintParts prints whose code ran as the parts of r's exercise, if it has any.
func PrintParts(term *terminal.Terminal, r *suite.Result) { term.Printf("%s", partsNotice(term, r)) }

func partsNotice(term *terminal.Terminal, r *suite.Result) string {
	parts := r.Exercise.PartExercises()
	if len(parts) == 0 {
		return ""
	}
	text := "The tests run your " + terminal.Series(course.Titles(parts), "and") + "."
	if len(r.StandIns) > 0 {
		text = standInNotice(r)
	}
	return term.Wrap(text, "") + "\n"
}

func standInNotice(r *suite.Result) string {
	parts := terminal.Series(course.Titles(r.StandIns), "and")
	if n := len(r.StandIns); n > 1 && n == len(r.Exercise.Parts) && len(r.Exercise.Runs) == 0 {
		parts = "each part"
	}
	return "The reference solution stands in for " + parts + " until yours passes."
}

// PrintUnsolved lists exercises with the commands that test them.
func PrintUnsolved(term *terminal.Terminal, unsolved []*course.Exercise) {
	term.Printf("%s", unsolvedList(unsolved))
}

func unsolvedList(unsolved []*course.Exercise) (text string) {
	for _, e := range unsolved {
		text += fmt.Sprintf("  %-18s go tool workshop test %s\n", e.Title, e.Name())
	}
	return text
}

// RestOfLab returns a paragraph that says that there is more to do, or "" unless e has an untracked lab.
func RestOfLab(e *course.Exercise) string {
	if !e.HasUntrackedLab() {
		return ""
	}
	return fmt.Sprintf("\nThe tests are only the start of %s. Run the lab as described in:\n  %s\n", e.Title, e.Page())
}
