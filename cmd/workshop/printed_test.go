package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestLearner_SeesWhatTheyPrint(t *testing.T) {
	variation(t)
	l := workshop(t)
	t.Chdir("chapters/chapter9/02_two")
	solution := fixture.Read(t, l.root, "solutions/chapter9/01_one/one.go")
	test := func(status int, then string) tooltest.Output {
		fixture.Write(t, l.root, one, strings.Replace(solution, ") error {", `) error { println("--- mine\n    indented"); `+then, 1))
		return l.run(status, "", "test", "one")
	}
	const shown = "  | --- mine\n  |     indented\n\nOne: "
	test(0, "").Has(shown + "all 1 tests pass")
	for _, out := range []tooltest.Output{test(1, "panic(1)").Has(shown + "panic"), test(1, "return nil").Has(shown + "0 of 1")} {
		_, report, _ := strings.Cut(out.Text, shown)
		assert.NotContains(t, report, "--- mine")

		_, command, _ := strings.Cut(out.Text, "replay:  go tool workshop ")
		command, _, _ = strings.Cut(command, "\n")
		l.run(1, "", strings.Fields(command)...).Has("--- mine")
	}
	l.run(1, "", "test", "9").Has("  | --- mine\n")
}

func TestShowPrinted_IsBoundedPlainText(t *testing.T) {
	var out strings.Builder
	r := &suite.Result{Output: append(slices.Repeat([]string{"early"}, 1000), "\x1b[2Jlast")}
	showPrinted(terminal.New(strings.NewReader(""), &out, &out), r, nil)
	assert.Contains(t, out.String(), "lines omitted: 701")
	assert.Contains(t, out.String(), printedMargin+"last\n")
}

func TestShorten_KeepsWhatWasPrintedLast(t *testing.T) {
	report := printedHeading + "\n" + strings.Repeat(printedMargin+"early\n", 100) + printedMargin + "last\n\nOne: panic\n"
	got := shorten(report, 80, 10, "more")
	assert.Equal(t, 10, strings.Count(got, "\n"))
	assert.Contains(t, got, "last\n\nOne: panic")
}
