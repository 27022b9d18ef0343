package suite

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPrinted_IsOnlyWhatTheCodeWrote(t *testing.T) {
	for name, output := range map[string]string{
		"log":      "mine\n    a_test.go:1: logged\n        and more",
		"report":   "mine\n=== ATTR  TestA claim It holds.\n    It holds.",
		"panic":    "mine\n--- FAIL: TestA (0.00s)\npanic: 1\n\ngoroutine 1",
		"deadlock": "mine\nfatal error: all goroutines are asleep\ngoroutine 1",
		"hang":     "minepanic: test hung: blocked\ngoroutine 1",
		"race":     raceRule + "\nWARNING: DATA RACE\n  f()\n      a.go:1\n" + raceRule + "\nmine",
		"exit":     "mine\nexit status 1\nFAIL\tpackage\t0.1s",
	} {
		var r Result
		for line := range strings.Lines(output) {
			r.addTest(event{Action: "output", Test: "TestA", Output: line})
		}
		assert.Equal(t, []string{"mine"}, r.Test("TestA").Printed(), name)
	}
}

func TestOutput_SeparatesACrashFromAPrintWithoutANewline(t *testing.T) {
	const stack = "\n\ngoroutine 6 [running, synctest bubble 1]:"
	for output, want := range map[string]string{
		"minepanic: nil\n[signal SIGSEGV]" + stack:       "mine",
		"minefatal error: concurrent map writes" + stack: "mine",
		"no panic: yet\npanic: a panic: 1" + stack:       "no panic: yet",
		"recovered panic: 1\ngoroutine 6 [running]:":     "recovered panic: 1\ngoroutine 6 [running]:",
	} {
		var test Test
		for line := range strings.SplitSeq(output, "\n") {
			test.addOutput(line)
		}
		assert.Equal(t, want, strings.Join(test.Printed(), "\n"))
		assert.Equal(t, test.Printed()[0], test.Output[0])
	}
}

func TestPrinted_IsOnlyTheRunThatFailed(t *testing.T) {
	var test Test
	for _, seed := range []string{"1", "2", "3"} {
		test.attribute("seed", seed)
		test.addOutput("seed " + seed)
		if seed == "2" {
			test.attribute("claim", "It holds.")
			test.addOutput("another goroutine")
			test.addOutput("    It holds.")
		}
	}
	test.attribute("claim", "A later failure doesn't count.")

	assert.Equal(t, []string{"seed 2", "another goroutine"}, test.Printed())
	assert.Equal(t, []string{"    It holds."}, LinesOf(test.Log()))
}
