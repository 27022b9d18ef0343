package report

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// PhraseOf turns a test name into a phrase. For example, TestRegister_RejectsDuplicates
// becomes "Register: rejects duplicates".
func PhraseOf(test string) string {
	subject, claim, found := strings.Cut(strings.TrimPrefix(test, "Test"), "_")
	if !found {
		return splitCamelCase(subject)
	}
	return subject + ": " + splitCamelCase(claim)
}

// splitCamelCase splits a CamelCase string into lowercase words, leaving acronyms in capitals.
func splitCamelCase(s string) string {
	runes := []rune(s)
	capital := func(i int) bool { return i >= 0 && i < len(runes) && unicode.IsUpper(runes[i]) }
	small := func(i int) bool { return i < len(runes) && !unicode.IsUpper(runes[i]) }
	var b strings.Builder
	for i, r := range runes {
		begins := capital(i) && (!capital(i-1) || small(i+1) && i+1 < len(runes))
		if begins && i > 0 {
			b.WriteByte(' ')
		}
		single := !capital(i-1) && capital(i+1) && small(i+2) // "A" in ALateEvent
		if begins && (!capital(i+1) || single) {
			r = unicode.ToLower(r)
		}
		b.WriteRune(r)
	}
	return b.String()
}

// PrintResult prints the status of each test in r, followed by the report of the first
// failure.
func PrintResult(term *terminal.Terminal, r *suite.Result, round RoundStatus) error {
	e := r.Exercise
	if r.Lab != nil {
		PrintStages(term, r)
		return nil
	}
	PrintParts(term, r)
	if len(r.Unsolved) > 0 { // their own tests explain a failure better
		const summary = "it runs code that has not passed its own tests"
		term.Printf("%s %s\n\n", term.Paint(terminal.Bold, e.Title+":"), term.Paint(terminal.Red, summary))
		PrintUnsolved(term, r.Unsolved)
		return nil
	}
	if v := diagnose.Of(r); v != nil {
		PrintInterrupted(term, r, v)
		if v.Kind != diagnose.Untested && !e.IsStage() {
			term.Println("\nOther exercises are not affected.")
		}
		return nil
	}
	if r.Solved() {
		ShowPrints(term, r, nil)
		term.Printf("%s %s\n", term.Paint(terminal.Bold, e.Title+":"), term.Paint(terminal.Green, PassSummary(r)))
		if r.RaceSkipReason != "" {
			term.Println(term.Wrap("Not checked for data races: "+r.RaceSkipReason, ""))
		}
		PrintRestOfLab(term, e)
		return nil
	}
	ShowPrints(term, r, misconception.Evidence(r))
	round.PrintNews(term)
	term.Printf("%s %s\n", term.Paint(terminal.Bold, e.Title+":"), round.Prefix()+CountSummary(r))
	report, err := term.Capture(func() error { return PrintFirstFailure(term, r) })
	if IsUnwritten(r) {
		term.Printf("%s", report)
		return err
	}
	term.Println()
	const heading = 2 // lines
	printTests(term, r, misconception.Evidence(r), firstScreen-heading-strings.Count(report, "\n"))
	term.Printf("%s", report)
	return err
}

// IsUnwritten reports whether every test of the course stopped at the stub. Such a run has nothing to list or to replay.
func IsUnwritten(r *suite.Result) bool {
	return len(r.Tests) > 0 && !slices.ContainsFunc(r.Tests, func(t *suite.Test) bool {
		return slices.Contains(r.Exercise.Tests, t.Name) && t.Ended != suite.Skipped && t.Awaits != r.Exercise.ID
	})
}

// CountSummary counts the tests of a run that didn't solve its exercise.
func CountSummary(r *suite.Result) string {
	if r.Lab != nil {
		return stagesSummary(r)
	}
	if r.Partial {
		return fmt.Sprintf("%d of %d selected tests pass", r.Count(), len(r.Selected()))
	}
	return fmt.Sprintf("%d of %d tests pass", r.Count(), len(r.Exercise.Tests))
}

// PrintParts prints whose code ran for each part of r's exercise, if it has any.
func PrintParts(term *terminal.Terminal, r *suite.Result) {
	parts := r.Exercise.PartExercises()
	for _, part := range parts {
		whose := "your solution"
		if slices.Contains(r.StandIns, part) {
			whose = "the reference solution stands in until yours passes"
		}
		term.Printf("%-18s %s\n", part.Title+":", whose)
	}
	if len(parts) > 0 {
		term.Println()
	}
}

// PassSummary counts the tests of a solved exercise.
func PassSummary(r *suite.Result) string {
	if r.Lab != nil {
		return stagesSummary(r)
	}
	skipped := 0
	for _, t := range r.Tests {
		if t.Ended == suite.Skipped {
			skipped++
		}
	}
	if skipped == 0 {
		return fmt.Sprintf("all %d tests pass", len(r.Tests))
	}
	return fmt.Sprintf("all %d required tests pass, %d skipped", len(r.Tests)-skipped, skipped)
}

const (
	firstScreen = 24 // lines that a result should fit in
	minFailures = 3  // failed tests that are listed even if there is no room
)

// printTests lists the tests of r. If they need more than room lines and one has failed, it lists
// the failures that fit, including the one that is explained, and counts the other tests.
func printTests(term *terminal.Terminal, r *suite.Result, explained *suite.Test, room int) {
	names := r.Selected()
	if explained == nil || len(names) <= max(room, minFailures+1) {
		for _, name := range names {
			printTestStatus(term, r.Test(name), name)
		}
		return
	}
	folded, left := map[string]int{}, max(room-1, minFailures)-1
	for _, name := range names {
		t := r.Test(name)
		switch mark, _ := status(t); {
		case t == explained:
			printTestStatus(term, t, name)
		case mark == "FAIL" && left > 0:
			printTestStatus(term, t, name)
			left--
		default:
			folded[mark]++
		}
	}
	var counts []string
	for _, group := range [][2]string{{"FAIL", "more failed"}, {"ok", "passed"}, {"skip", "skipped"}, {"-", "not run"}} {
		if n := folded[group[0]]; n > 0 {
			counts = append(counts, fmt.Sprint(n, " ", group[1]))
		}
	}
	term.Printf("  %s\n", term.Paint(terminal.Faint, "…     "+strings.Join(counts, ", ")))
}

var rerunLine = regexp.MustCompile(`^    (trace|replay):  `)

var replayLine = regexp.MustCompile(`(?m)^    replay:  (.*)$`)

// FitReplay moves a replay command in report to a line of its own if a terminal of the given width would break the line.
func FitReplay(report string, width int) string {
	return replayLine.ReplaceAllStringFunc(report, func(line string) string {
		if width == 0 || len(line) <= width {
			return line
		}
		return replayLine.ReplaceAllString(line, reportIndent+"replay:\n$1")
	})
}

// PrintFirstFailure prints the report of the test that best explains r's failures, and a question to think about.
func PrintFirstFailure(term *terminal.Terminal, r *suite.Result) error {
	first := misconception.Evidence(r)
	if first == nil {
		return nil
	}
	term.Printf("\n%s\n", term.Paint(terminal.Bold, PhraseOf(first.Name)))
	unwritten := IsUnwritten(r)
	for _, line := range lastLines(condense(term, first.WithoutPrints(first.Output), first.TraceFile)) {
		if !unwritten || !rerunLine.MatchString(line) {
			term.Println(strings.TrimRight(line, " "))
		}
	}
	printCauses(term, r)
	if first.TraceFile != "" && !unwritten {
		term.Printf("\nStep through this failure: go tool workshop trace %s\n", r.Exercise.Name())
		PrintSimulation(term, r, first)
	}
	b, err := misconception.Match(r)
	if err != nil || b == nil {
		return err
	}
	term.Printf("\n%s\n", term.Wrap("Ask yourself: "+b.Question, "")) // a run can't show what the learner believes, so b.Text is omitted
	return nil
}

// lastLines returns the end of a test's output, where its report is, so that a loop that prints can't bury the verdict.
func lastLines(output []string) []string {
	const most = 300
	omitted := len(output) - most
	if omitted <= 0 {
		return output
	}
	return append([]string{fmt.Sprintf("… (lines omitted: %d; the replay command shows more)", omitted)}, output[omitted:]...)
}

// printCauses prints the mistakes that were found in the learner's source.
func printCauses(term *terminal.Terminal, r *suite.Result) {
	if len(r.Causes) > 0 {
		term.Printf("\n%s\n", term.Paint(terminal.Bold, "In your code:"))
	}
	for _, cause := range r.Causes {
		term.Println(term.Wrap(cause, "  "))
	}
}

// PrintInterrupted explains why the tests could not run to completion. If the last test had
// already failed, its report comes first, because the crash may be only a consequence.
func PrintInterrupted(term *terminal.Terminal, r *suite.Result, v *diagnose.Diagnosis) {
	defer printCauses(term, r)
	last, story := v.In, []string(nil)
	if last != nil {
		story = last.WithoutPrints(last.Story())
	}
	ShowPrints(term, r, last)
	RoundStatusOf(r).PrintNews(term)
	if len(story) == 0 {
		term.Printf("%s %s\n\n", term.Paint(terminal.Bold, r.Exercise.Title+":"), term.Paint(terminal.Red, v.Kind.Title()))
		printDiagnosis(term, v, last)
		if last != nil {
			term.Printf("\n%sreplay:  %s\n", reportIndent, replayCommand(r.Exercise, v))
		}
		return
	}
	const summary = "a test failed, and the rest could not run"
	term.Printf("%s %s\n\n", term.Paint(terminal.Bold, r.Exercise.Title+":"), term.Paint(terminal.Red, summary))
	term.Println(term.Paint(terminal.Bold, PhraseOf(last.Name)))
	for _, line := range lastLines(condense(term, story, last.TraceFile)) {
		term.Println(strings.TrimRight(line, " "))
	}
	term.Printf("\nAfter that failure: %s\n", term.Paint(terminal.Red, v.Kind.Title()))
	printDiagnosis(term, v, nil)
}

// replayCommand returns the command that reruns the test in which v happened.
func replayCommand(e *course.Exercise, v *diagnose.Diagnosis) string {
	if v.Kind == diagnose.Race {
		return fmt.Sprintf("go tool workshop test -race -run %s %s", v.In.Name, e.Name())
	}
	return fmt.Sprintf("go tool workshop replay -run %s %d %s", v.In.Name, max(v.In.Seed, 1), e.Name())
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

func printTestStatus(term *terminal.Terminal, t *suite.Test, name string) {
	mark, color := status(t)
	term.Printf("  %s %s\n", term.Paint(color, fmt.Sprintf("%-5s", mark)), PhraseOf(name))
}

// printDiagnosis prints v and, if in is not nil, the test in which it happened and that test's
// last steps.
func printDiagnosis(term *terminal.Terminal, v *diagnose.Diagnosis, in *suite.Test) {
	term.Println(term.Wrap(v.Message, "  "))
	for _, where := range v.Where {
		term.Printf("    %s\n", term.Paint(terminal.Faint, where))
	}
	if in != nil {
		term.Printf("\nThis happened in %q", PhraseOf(in.Name))
		if len(in.Steps) > 0 {
			fmt.Fprint(term.Out, ", after:")
		}
		term.Println()
		for _, step := range in.Steps {
			term.Println(term.Wrap(step, "    "))
		}
	}
}

// PrintUnsolved lists exercises with the commands that test them.
func PrintUnsolved(term *terminal.Terminal, unsolved []*course.Exercise) {
	for _, e := range unsolved {
		term.Printf("  %-18s go tool workshop test %s\n", e.Title, e.Name())
	}
}

// PrintRestOfLab says that there is more to do, if e has an untracked lab.
func PrintRestOfLab(term *terminal.Terminal, e *course.Exercise) {
	if e.HasUntrackedLab() {
		term.Printf("\nThe tests are only the start of %s. Run the lab as described in:\n  %s/README.md\n", e.Title, e.TextDir())
	}
}
