package report

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestShorten_KeepsWhatExplainsTheFailure(t *testing.T) {
	const values = "    got:  a long\n          value\n    want: 2\n"
	report := "9.1 One: 1 of 2 tests pass\n\n  \x1b[32mok   \x1b[0m Other\n  FAIL  Do\n\nDo: adds\n\n" + values + "\n" +
		strings.Repeat("      0.000s  "+strings.Repeat("wide ", 20)+"\n", 9) + "      1.000s  last\n\n" +
		"    Add one.\n    replay:  go test\n    read:    README.md\n\nAsk yourself: Why?\n"
	assert.Equal(t, report, Shorten(report, 80, 50, "More"))
	assert.Equal(t, report, Shorten(report, 0, -3, "More"))
	for rows := 9; rows < 35; rows++ {
		got := Shorten(report, 80, rows, "More")
		assert.LessOrEqual(t, strings.Count(got, "\n")+strings.Count(got, "0.000s"), rows, got)
		assert.Regexp(t, `(?s)^9.1 One.*Do: adds.*`+values+`.*last.*Add one.*Why\?\nMore\n$`, got)
		assert.NotContains(t, got, "FAIL")
	}
}
