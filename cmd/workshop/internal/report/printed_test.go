package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

func TestShowPrinted_IsBoundedPlainText(t *testing.T) {
	var out strings.Builder
	r := &suite.Result{Output: append(slices.Repeat([]string{"early"}, 1000), "\x1b[2Jlast")}
	ShowPrints(terminal.New(strings.NewReader(""), &out, &out), r, nil)
	assert.Contains(t, out.String(), "lines omitted: 701")
	assert.Contains(t, out.String(), printedMargin+"last\n")
}

func TestShorten_KeepsWhatWasPrintedLast(t *testing.T) {
	report := printedHeading + "\n" + strings.Repeat(printedMargin+"early\n", 100) + printedMargin + "last\n\nOne: panic\n"
	got := Shorten(report, 80, 10, "more")
	assert.Equal(t, 10, strings.Count(got, "\n"))
	assert.Contains(t, got, "last\n\nOne: panic")
}
