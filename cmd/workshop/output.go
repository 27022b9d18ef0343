package main

import (
	"bufio"
	"fmt"
	"strings"
	"unicode"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// ANSI text attributes, used only when the output is a terminal.
const (
	normal = "0"
	bold   = "1"
	faint  = "2"
	red    = "31"
	green  = "32"
)

func (a *app) paint(color, text string) string {
	if !a.color || text == "" {
		return text
	}
	return "\x1b[" + color + "m" + text + "\x1b[0m"
}

// note shows a one-line status message on a terminal until erase is called.
func (a *app) note(text string) {
	if letters := []rune(text); a.width > 1 && len(letters) >= a.width {
		text = string(letters[:a.width-2]) + "…"
	}
	if a.screen {
		fmt.Fprint(a.out, "\r\x1b[2K"+a.paint(faint, text))
	}
}

// erase clears the message shown by note.
func (a *app) erase() {
	if a.screen {
		fmt.Fprint(a.out, "\r\x1b[2K")
	}
}

// title returns the display name of an exercise.
func title(e *course.Exercise) string { return e.ID + " " + e.Title }

// words turns a test name into a phrase. For example, TestRegister_RejectsDuplicates
// becomes "Register: rejects duplicates".
func words(test string) string {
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

// result prints the status of each test in r, followed by the report of the first
// failure.
func (a *app) result(r *suite.Result) error {
	e := r.Exercise
	if v := diagnose.Of(r); v != nil {
		a.interrupted(r, v)
		if v.Kind != diagnose.Untested && !e.IsStage() {
			fmt.Fprintln(a.out, "\nOther exercises are not affected.")
		}
		return nil
	}
	if r.Solved() {
		fmt.Fprintf(a.out, "%s %s\n", a.paint(bold, title(e)+":"), a.paint(green, fmt.Sprintf("all %d tests pass", len(r.Tests))))
		if a.raceSkipReason != "" {
			fmt.Fprintln(a.out, a.wrap("Not checked for data races: "+a.raceSkipReason, ""))
		}
		return nil
	}
	fmt.Fprintf(a.out, "%s %d of %d tests pass\n\n", a.paint(bold, title(e)+":"), r.Count(), len(e.Tests))
	for _, name := range e.Tests {
		a.line(r.Test(name), name)
	}
	return a.firstFailure(r)
}

// firstFailure prints the report of r's first failing test, and the likely misconception.
func (a *app) firstFailure(r *suite.Result) error {
	first := r.First()
	if first == nil {
		return nil
	}
	fmt.Fprintf(a.out, "\n%s\n", a.paint(bold, words(first.Name)))
	for _, line := range first.Output {
		fmt.Fprintln(a.out, strings.TrimRight(line, " "))
	}
	if first.TraceFile != "" {
		fmt.Fprintf(a.out, "\nStep through this failure: go tool workshop trace %s\n", r.Exercise.ID)
	}
	b, err := misconception.Match(r)
	if err != nil || b == nil {
		return err
	}
	fmt.Fprintf(a.out, "\n%s\n%s\n", a.wrap("You may be assuming "+b.Text, ""), a.wrap("Ask yourself: "+b.Question, ""))
	return nil
}

// interrupted explains why the tests could not run to completion. If the last test had
// already failed, its report comes first, because the crash may be only a consequence.
func (a *app) interrupted(r *suite.Result, v *diagnose.Diagnosis) {
	last, story := r.Last(), []string(nil)
	if last != nil {
		story = last.Story()
	}
	if len(story) == 0 {
		fmt.Fprintf(a.out, "%s %s\n\n", a.paint(bold, title(r.Exercise)+":"), a.paint(red, v.Kind.Title()))
		a.printDiagnosis(v, last)
		return
	}
	fmt.Fprintf(a.out, "%s %s\n\n", a.paint(bold, title(r.Exercise)+":"), a.paint(red, "a test failed, and the rest could not run"))
	fmt.Fprintln(a.out, a.paint(bold, words(last.Name)))
	for _, line := range story {
		fmt.Fprintln(a.out, strings.TrimRight(line, " "))
	}
	fmt.Fprintf(a.out, "\nAfter that failure: %s\n", a.paint(red, v.Kind.Title()))
	a.printDiagnosis(v, nil)
}

func (a *app) line(t *suite.Test, name string) {
	mark, color := "-", faint // did not run
	if t != nil {
		switch t.Ended {
		case suite.Passed:
			mark, color = "ok", green
		case suite.Skipped:
			mark = "skip"
		case suite.Failed:
			mark, color = "FAIL", red
		}
	}
	fmt.Fprintf(a.out, "  %s %s\n", a.paint(color, fmt.Sprintf("%-5s", mark)), words(name))
}

// printDiagnosis prints v and, if in is not nil, the test in which it happened and that test's
// last steps.
func (a *app) printDiagnosis(v *diagnose.Diagnosis, in *suite.Test) {
	fmt.Fprintln(a.out, a.wrap(v.Message, "  "))
	for _, where := range v.Where {
		fmt.Fprintf(a.out, "    %s\n", a.paint(faint, where))
	}
	if in != nil {
		fmt.Fprintf(a.out, "\nThis happened in %q", words(in.Name))
		if len(in.Steps) > 0 {
			fmt.Fprint(a.out, ", after:")
		}
		fmt.Fprintln(a.out)
		for _, step := range in.Steps {
			fmt.Fprintln(a.out, a.wrap(step, "    "))
		}
	}
}

// bar returns a progress bar.
func bar(done, whole int) string {
	const width = 20
	n := 0
	if whole > 0 {
		n = done * width / whole
	}
	return "[" + strings.Repeat("#", n) + strings.Repeat(".", width-n) + "]"
}

// section returns the body of the first Markdown section whose heading starts with
// heading, up to the next heading of the same level.
func section(text, heading string) string {
	level := heading[:strings.Index(heading, " ")+1]
	var b strings.Builder
	inside := false
	lines := bufio.NewScanner(strings.NewReader(text))
	for lines.Scan() {
		line := lines.Text()
		switch {
		case strings.HasPrefix(line, heading):
			inside = true
		case strings.HasPrefix(line, level):
			if inside {
				return strings.TrimSpace(b.String())
			}
		case inside:
			b.WriteString(line + "\n")
		}
	}
	return strings.TrimSpace(b.String())
}
