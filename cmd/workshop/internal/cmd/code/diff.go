package code

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/internal/linediff"
	"github.com/protocluster/workshop/internal/textfile"
)

const around = 3 // lines of context around each difference

// Diff compares the learner's code with the solution or the stub. It asks for
// confirmation before showing the solution to an unsolved exercise.
func Diff(ctx context.Context, a *cli.App, args []string) error {
	var side, withStub, yes bool
	names, err := cli.ParseFlags("diff", args, func(f *flag.FlagSet) {
		f.BoolVar(&side, "side", false, "show the two versions side by side")
		f.BoolVar(&withStub, "stub", false, "compare with the stub instead of the solution")
		f.BoolVar(&yes, "yes", false, "show the solution without asking")
	})
	if err != nil {
		return err
	}
	e, err := a.OneExercise("diff", names)
	if err != nil {
		return err
	}
	if !e.HasCode() {
		a.Term.Printf("%s has no code to write, so there is nothing to compare.\n", e.Title)
		return nil
	}
	if !withStub && !yes {
		if show, err := confirmShowSolution(ctx, a, e); err != nil || !show {
			return err
		}
	}
	at, err := learner.StandingIn(e)
	if err != nil {
		return err
	}
	read := at.Solution
	if withStub {
		read = variant.Stubs
	}
	others, err := read(e)
	if err != nil {
		return err
	}
	mine, err := e.Read(e.LearnerDir())
	if err != nil {
		return err
	}
	others = alignFiles(mine, others)
	if at.Steps > 0 && !withStub && haveLittleInCommon(mine, others) {
		return printWithoutComparing(a.Term, e, at)
	}
	same, other := true, map[bool]string{true: "stub", false: "solution"}[withStub]
	for _, name := range slices.Sorted(maps.Keys(others)) {
		lines := linediff.IgnoreInstructions(linediff.Lines(string(textfile.Decode(mine[name])), string(others[name])))
		hunks := linediff.Hunks(lines, around)
		if len(hunks) == 0 {
			continue
		}
		same = false
		if side {
			printSideBySide(a.Term, name, other, hunks)
		} else {
			printUnified(a.Term, e.LearnerDir()+"/"+name, other, hunks)
		}
	}
	if same {
		a.Term.Println("No differences.")
	}
	return nil
}

// alignFiles returns others under the names of the learner's files. A file that the learner lacks takes the
// name of the most similar one that the learner added. Any other added file, except a test, is paired
// with an empty one.
func alignFiles(mine, others map[string][]byte) map[string][]byte {
	aligned := maps.Clone(others)
	added := slices.DeleteFunc(slices.Sorted(maps.Keys(mine)), func(name string) bool {
		return others[name] != nil || strings.HasSuffix(name, "_test.go")
	})
	for _, name := range added {
		aligned[name] = nil
	}
	for _, name := range slices.Sorted(maps.Keys(others)) {
		free := slices.DeleteFunc(slices.Clone(added), func(own string) bool {
			return aligned[own] != nil || path.Ext(own) != path.Ext(name)
		})
		if mine[name] != nil || len(free) == 0 {
			continue
		}
		renamed := slices.MaxFunc(free, func(x, y string) int {
			return commonLines(mine[x], others[name]) - commonLines(mine[y], others[name])
		})
		aligned[renamed] = others[name]
		delete(aligned, name)
	}
	return aligned
}

func commonLines(a, b []byte) int {
	return len(slices.DeleteFunc(linediff.Lines(string(a), string(b)), func(l linediff.Line) bool { return l.Kind != linediff.Both }))
}

// haveLittleInCommon reports whether most lines of a diff of the aligned files would be changes.
func haveLittleInCommon(mine, others map[string][]byte) bool {
	var common, changed int
	for name, other := range others {
		for _, l := range linediff.Lines(string(textfile.Decode(mine[name])), string(other)) {
			if l.Kind == linediff.Both {
				common++
			} else {
				changed++
			}
		}
	}
	return changed > common
}

// printWithoutComparing shows the code of the learner's round or, if there is none, lists the files to read.
func printWithoutComparing(term *terminal.Terminal, e *course.Exercise, at learner.Standing) error {
	const reason = "Your code has too few lines in common with ours for a diff to help. "
	edits, err := e.Rounds()
	if err != nil {
		return err
	}
	if at.Furthest <= len(edits) {
		legend := fmt.Sprintf("Here is what our solution to round %d adds (+) and removes (-):", at.Furthest)
		term.Printf("%s\n\n", term.Wrap(reason+legend, ""))
		return printRound(term, e, edits[:at.Furthest])
	}
	solution := "the reference solution"
	if !at.Finished() {
		solution = fmt.Sprintf("our solution to %s %d", at.Unit, at.Furthest)
	}
	term.Println(term.Wrap(reason+"Read "+solution+" instead:", ""))
	term.Printf("  %s\n", strings.Join(at.ToRead, "\n  "))
	return nil
}

// printRound prints, in full, each declaration that the last of edits changes.
func printRound(term *terminal.Terminal, e *course.Exercise, edits []course.Edit) error {
	last := len(edits) - 1
	before, err := variant.AfterRounds(e, edits[:last])
	if err != nil {
		return err
	}
	after, err := variant.AfterRounds(e, edits)
	if err != nil {
		return err
	}
	file := edits[last].File
	for _, lines := range declarations(linediff.Lines(string(before[file]), string(after[file]))) {
		if slices.ContainsFunc(lines, func(l linediff.Line) bool { return l.Kind != linediff.Both }) {
			printLines(term, lines)
			term.Println()
		}
	}
	term.Printf("The rest of that solution, and an explanation of each round, are in:\n  %s\n", e.RoundsPage())
	return nil
}

// declarations splits a diff of formatted Go at the empty lines between its top-level declarations, and drops those lines.
func declarations(lines []linediff.Line) (all [][]linediff.Line) {
	var current []linediff.Line
	for i, l := range lines {
		endsDeclaration := l.Text == "" && (i+1 == len(lines) || !strings.HasPrefix(lines[i+1].Text, "\t"))
		if endsDeclaration {
			all, current = append(all, current), nil
		} else {
			current = append(current, l)
		}
	}
	return append(all, current)
}

// confirmShowSolution reports whether to show the solution. It asks the learner if e is not solved
// yet.
func confirmShowSolution(ctx context.Context, a *cli.App, e *course.Exercise) (bool, error) {
	question, err := QuestionBeforeSolution(a, e)
	if err != nil || question == "" {
		return err == nil, err
	}
	return a.Term.Ask(ctx, question)
}

// QuestionBeforeSolution returns what to ask before the solution of e is shown, or "" if there is nothing to spoil.
func QuestionBeforeSolution(a *cli.App, e *course.Exercise) (string, error) {
	if s, err := a.Tracker.LoadState(e); err != nil || s == learner.Passed || !e.HasCode() {
		return "", err
	}
	what := "the solution"
	if at, _ := learner.StandingIn(e); !e.Judged && !at.Finished() { // diff reports the error
		what = fmt.Sprint("the solution to round ", at.Furthest)
	}
	return fmt.Sprintf("You haven't solved %s yet, and you'll remember it better if you work it out "+
		"yourself. Show %s anyway?", e.Title, what), nil
}

func printUnified(term *terminal.Terminal, mine, other string, hunks []linediff.Hunk) {
	term.Printf("--- %s (yours)\n+++ %s\n", mine, other)
	for _, h := range hunks {
		term.Println(term.Paint(terminal.Faint, fmt.Sprintf("@@ yours: line %d, %s: line %d @@", h.Before, other, h.After)))
		printLines(term, h.Lines)
	}
}

func printLines(term *terminal.Terminal, lines []linediff.Line) {
	colors := map[linediff.Kind]string{linediff.Before: terminal.Red, linediff.After: terminal.Green, linediff.Both: terminal.Normal}
	for _, l := range lines {
		if l.Kind == linediff.Ignored {
			l.Kind = linediff.Both
		}
		term.Println(term.Paint(colors[l.Kind], string(l.Kind)+l.Text))
	}
}

// printSideBySide prints the hunks in two columns that fill the terminal.
func printSideBySide(term *terminal.Terminal, name, other string, hunks []linediff.Hunk) {
	const minimum, defaultWidth = 60, 160
	width := defaultWidth
	if term.Width >= minimum {
		width = term.Width
	}
	if columns, err := strconv.Atoi(os.Getenv("COLUMNS")); err == nil && columns >= minimum {
		width = columns
	}
	half := (width - 3) / 2
	term.Printf("%s | %s\n", fit(name+" (yours)", half), other)
	for _, h := range hunks {
		term.Println(term.Paint(terminal.Faint, fit(fmt.Sprint("line ", h.Before), half)+" | "+fmt.Sprint("line ", h.After)))
		for _, p := range linediff.Pairs(h.Lines) {
			mark, left, right := "|", fit(p.Left, half), fit(p.Right, half)
			if p.Changed {
				mark, left, right = "*", term.Paint(terminal.Red, left), term.Paint(terminal.Green, right)
			}
			term.Println(strings.TrimRight(left+" "+mark+" "+right, " "))
		}
	}
}

// fit pads or truncates text to exactly width columns. A tab counts as four.
func fit(text string, width int) string {
	text = strings.ReplaceAll(text, "\t", "    ")
	n := utf8.RuneCountInString(text)
	if n > width {
		return string([]rune(text)[:width-1]) + "…"
	}
	return text + strings.Repeat(" ", width-n)
}
