package report

import (
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// outcomeStyles has the mark and the color of each outcome.
var outcomeStyles = map[labproc.Outcome]struct{ mark, color string }{
	labproc.Failed:   {"FAIL", terminal.Red},
	labproc.Unjudged: {"?", terminal.Bold},
	labproc.Skipped:  {"-", terminal.Faint},
	labproc.Warned:   {"warn", terminal.Bold},
	labproc.Pending:  {"wait", ""},
	labproc.Passed:   {"ok", terminal.Green},
	labproc.Untested: {"ok", terminal.Green},
}

// PrintLabLine prints a line of a lab's result: the mark of its outcome, and then text, which may have several rows.
// A line of depth 1 starts below the text of one of depth 0.
func PrintLabLine(term *terminal.Terminal, depth int, o labproc.Outcome, text string) {
	const markColumn = "      "
	indent := "  " + strings.Repeat(markColumn, depth)
	mark := PaintOutcome(term, o, fmt.Sprintf("%-4s", outcomeStyles[o].mark))
	term.Printf("%s%s  %s\n", indent, mark, strings.ReplaceAll(text, "\n", "\n"+indent+markColumn))
}

// PaintOutcome returns text in the color of o.
func PaintOutcome(term *terminal.Terminal, o labproc.Outcome, text string) string {
	if color := outcomeStyles[o].color; color != "" {
		return term.Paint(color, text)
	}
	return text
}
