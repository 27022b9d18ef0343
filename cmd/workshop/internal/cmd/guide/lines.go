package guide

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// labParts returns the exercises that have a line in the parts lab. It returns nil unless the learner's route leads to that lab,
// or they have played one of its scenes. It omits a part that the reference solution plays for them.
func labParts(at *learner.Position) []*course.Exercise {
	if len(at.Way.LabSteps()) == 0 && len(at.Lines) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(at.All), func(e *course.Exercise) bool {
		return e.Scene == "" || at.Way.Bypasses(e) && at.States[e] == learner.Untouched
	})
}

// lineOf returns e's line of the parts lab. If the scene has not been played with its present code, the line says what is missing.
func lineOf(at *learner.Position, e *course.Exercise) labproc.Line {
	if line, played := at.Line(e); played {
		if line.Outcome.Passes() && at.IsUnfinished(e) { // such as after a withdrawn pass
			return labproc.Line{Outcome: labproc.Skipped, Summary: "its scene passed, but its tests have not"}
		}
		return line
	}
	missing := "not played with this code"
	switch at.States[e] {
	case learner.Untouched:
		missing = "not played"
	case learner.Passed:
		missing = "to play it: go tool workshop lab " + e.Scene
	case learner.Started, learner.Changed:
	}
	return labproc.Line{Outcome: labproc.Skipped, Summary: missing}
}

// printLines prints the lines of the parts lab, if one of the listed exercises has one.
func printLines(term *terminal.Terminal, at *learner.Position, listed []*course.Exercise) {
	parts := labParts(at)
	if !slices.ContainsFunc(parts, func(e *course.Exercise) bool { return slices.Contains(listed, e) }) {
		return
	}
	term.Println("\n" + term.Paint(terminal.Bold, "The parts lab"))
	for _, e := range parts {
		line := lineOf(at, e)
		report.PrintLabLine(term, 0, line.Outcome, fmt.Sprintf("%-9s  %s", e.Name(), terminal.WithoutControls(line.Summary)))
	}
}

// LinesSummary returns the lines of the parts lab in one row, or "" if the learner has played none of them.
func LinesSummary(term *terminal.Terminal, at *learner.Position) string {
	if len(at.Lines) == 0 {
		return ""
	}
	marks := map[labproc.Outcome]string{labproc.Failed: "✗", labproc.Unjudged: "?", labproc.Skipped: "○"}
	var lines []string
	for _, e := range labParts(at) {
		outcome := lineOf(at, e).Outcome
		mark := marks[outcome]
		if outcome.Passes() {
			mark = "✓"
		}
		lines = append(lines, report.PaintOutcome(term, outcome, mark+" "+e.Name()))
	}
	return "Lab " + strings.Join(lines, " ") // all eight just fit in 80 columns
}
