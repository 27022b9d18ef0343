package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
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
