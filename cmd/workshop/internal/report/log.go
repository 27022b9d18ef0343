package report

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

const (
	reportIndent = "    "              // of a test's output
	tableIndent  = reportIndent + "  " // of the steps in a report
	maxLogLines  = 300                 // so that a loop that prints can't bury the verdict
)

func stepList() list   { return list{margin: tableIndent, noun: "step"} }
func detailList() list { return list{margin: tableIndent, noun: "line"} }

func printedList(term *terminal.Terminal) list {
	return list{margin: term.Paint(terminal.Faint, "  | "), noun: "line"}
}

// PrintOutput prints the name of t and all of its output.
func (v *Verdict) PrintOutput(term *terminal.Terminal, t *suite.Test) {
	term.Println(term.Paint(terminal.Bold, PhraseOf(t.Name)))
	for _, part := range t.Parts() {
		for _, r := range v.rowsOf(term, part) {
			term.Println(r.text)
		}
	}
}

// addLog adds the end of what a test has logged and reported. The test's trace is in traceFile.
func (v *Verdict) addLog(p *page, parts []suite.Part, traceFile string) {
	x := exploredIn(parts, traceFile)
	if x != nil {
		parts = x.rest
	}
	var rows []row
	for i, part := range parts {
		if x != nil && i == x.advice {
			rows = append(rows, x.rows(p.term)...)
		}
		if reruns := part.Role == suite.Trace || part.Role == suite.Replay; !reruns || !v.stoppedAtStub {
			rows = append(rows, v.rowsOf(p.term, part)...)
		}
	}

	if excess := len(rows) - maxLogLines; excess > 0 {
		p.printf("%s\n", omissionNote(excess))
		rows = rows[excess:]
	}
	for _, r := range rows {
		r.text = strings.TrimRight(r.text, " ")
		p.add(r)
	}
}

// rowsOf lays out part. The tests know an exercise only by its number, so its name and title are filled in here.
func (v *Verdict) rowsOf(term *terminal.Terminal, part suite.Part) (rows []row) {
	text := strings.Join(part.Lines, "\n")
	switch part.Role {
	case suite.Heading:
		return []row{{text: text, rank: heading}}
	case suite.Earlier:
		steps, _ := strconv.Atoi(part.Value) // package story wrote the number
		return []row{stepList().row(text, steps)}
	case suite.Step:
		return []row{stepList().row(text, 1)}
	case suite.Trace:
		return []row{{text: text, rank: optional}}
	case suite.Replay:
		return []row{v.replayRow(term, part.Value)}
	case suite.Read:
		return []row{{text: text, rank: pointer}}
	case suite.Hint:
		hint := term.Suggest(terminal.HintKey, "go tool workshop hint "+v.Exercise.Name())
		return []row{{text: reportIndent + "hint:    " + hint, rank: optional}}
	case suite.Text, suite.Advice, suite.Other, suite.Explored:
	}

	if id := part.Value; id != "" {
		text = strings.NewReplacer("exercise "+id, v.course.TitleOf(id), id, v.course.NameOf(id)).Replace(text)
	}
	isLog := part.Role == suite.Other || part.Role == suite.Explored
	for line := range strings.SplitSeq(text, "\n") {
		if continuesEntry := isLog && strings.HasPrefix(line, tableIndent); continuesEntry { // as go test indents it
			rows = append(rows, detailList().row(line, 1))
		} else {
			rows = append(rows, row{text: line, rank: essential})
		}
	}
	return rows
}

// replayRow suggests command for v's exercise. If the terminal would break the command, it gets a line of its own.
func (v *Verdict) replayRow(term *terminal.Terminal, command string) row {
	command = term.Suggest(terminal.ReplayKey, command+" "+v.Exercise.Name())
	text := reportIndent + "replay:  " + command
	if term.Width > 0 && len(text) > term.Width {
		text = reportIndent + "replay:\n" + command
	}
	return row{text: text, rank: optional}
}

// addPrints adds the end of what the learner's code printed, if anything; see [printedLines]. That belongs before a verdict, which
// it could otherwise push off the screen.
func (v *Verdict) addPrints(p *page, about *suite.Test) {
	all := printedLines(v.Result, about)
	if len(all) == 0 {
		return
	}
	p.printf("%s\n", p.term.Paint(terminal.Bold, "Your code printed:"))
	printed, shown := printedList(p.term), lastLines(all)
	for i, line := range shown {
		r := printed.row(printed.margin+terminal.WithoutControls(line), 1)
		if i == 0 {
			r.items += len(all) - len(shown)
		}
		if i >= len(shown)-lateLines {
			r.rank = essential
		}
		p.add(r)
	}
	p.printf("\n")
}

// printedLines returns what the learner's code printed during the test that a report is about.
// If that test is nil or printed nothing, it returns what was printed in the whole run, by test.
func printedLines(r *suite.Result, about *suite.Test) []string {
	if about != nil && len(about.Printed()) > 0 {
		return about.Printed()
	}
	lines := r.Printed()
	for _, t := range r.Tests {
		if printed := t.Printed(); len(printed) > 0 {
			lines = append(append(lines, fmt.Sprintf("(in %s)", t.Name)), printed...)
		}
	}
	return lines
}

// lastLines returns the end of some output. If that isn't all, a note comes first.
func lastLines(output []string) []string {
	excess := len(output) - maxLogLines
	if excess <= 0 {
		return output
	}
	return append([]string{omissionNote(excess)}, output[excess:]...)
}

func omissionNote(lines int) string {
	return fmt.Sprintf("… (lines omitted: %d; the replay command shows more)", lines)
}
