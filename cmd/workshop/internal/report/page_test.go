package report

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

const (
	wrappedValues = "    got:  a long\n          value\n    want: 2\n"
	wrappedStep   = "      0.000s  a step\n              that wraps"
	allSteps      = 15
)

// failurePage returns a report whose table stands for allSteps steps.
func failurePage(columns int) *page {
	p := &page{term: &terminal.Terminal{Width: columns}}
	p.printf("One: 1 of 2 tests pass\n\n")
	p.add(row{text: "  \x1b[32mok   \x1b[0m Other", rank: optional})
	p.add(row{text: "  FAIL  Do", rank: optional})
	p.printf("\nDo: adds\n\n%s\n", wrappedValues)
	p.add(stepList().row("      …       5 earlier", 5))
	p.add(stepList().row("      0.000s  "+strings.Repeat("wide ", 20), 1))
	for range allSteps - 7 {
		p.add(stepList().row(wrappedStep, 1))
	}
	p.add(stepList().row("      1.000s  last", 1))
	p.printf("\n    Add one.\n")
	p.add(row{text: "    replay:  go test", rank: optional})
	p.add(row{text: "    read:    README.md", rank: pointer})
	p.printf("\nAsk yourself: Why?\n")
	return p
}

func shortened(columns, height int) string {
	p := failurePage(columns)
	p.shorten(height, "More")
	return p.String()
}

func TestShorten_KeepsWhatExplainsTheFailure(t *testing.T) {
	assert.Equal(t, failurePage(80).String(), shortened(80, 50))
	assert.Equal(t, failurePage(80).String(), shortened(0, -3))
	for height := 10; height < 37; height++ {
		got := shortened(80, height)
		assert.LessOrEqual(t, terminal.RowsOf(got, 80), height, got)
		assert.Regexp(t, `(?s)^One.*Do: adds.*`+wrappedValues+`.*last.*Add one.*Why\?\nMore\n$`, got)
		assert.NotContains(t, got, "FAIL")
	}
}

func TestShorten_CutsBetweenRowsAndCountsTheGap(t *testing.T) {
	for height := 1; height < 37; height++ {
		got := shortened(80, height)
		assert.Equal(t, strings.Count(got, "that wraps"), strings.Count(got, wrappedStep), got)
		assert.Equal(t, 1, strings.Count(got, "…"), got)
		assert.Contains(t, got, fmt.Sprintf(" %d earlier", allSteps-strings.Count(got, ".000s")))
	}
}

func TestShorten_KeepsTheHeadingOfAnyStep(t *testing.T) {
	for height := 1; height < 12; height++ {
		p := &page{term: &terminal.Terminal{Width: 80}}
		p.printf("One: 1 of 2 tests pass\n")
		p.add(row{text: "      time  n1  n2", rank: heading})
		for range 8 {
			p.add(stepList().row("      1.000s      sees n3", 1))
		}
		p.shorten(height, "More")
		if got := p.String(); strings.Contains(got, "sees n3") {
			assert.Contains(t, got, "n1  n2")
		}
	}
}
