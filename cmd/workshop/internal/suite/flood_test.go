package suite

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/internal/soak"
)

func TestAbridger_KeepsWhatExplainsTheResult(t *testing.T) {
	const (
		report = "    got: 1\n"
		race   = raceRule + "\nWARNING: DATA RACE\nRead at 0x1\n" + raceRule + "\n"
		failed = frameMark + "--- FAIL: TestA (0.00s)\n"
	)
	crash := "panic: test hung: busy\n" + strings.Repeat("frame\n", 300)
	lines, dots := strings.Repeat("waiting\n", 10_000), strings.Repeat(".", 100_000)
	var a abridger
	fmt.Fprint(&a, lines, race, lines, report, lines, dots, failed, strings.Repeat("    logged\n", 10_000), dots, crash)
	for _, want := range []string{report, race, failed, crash} {
		assert.Contains(t, a.kept.String(), "\n"+want)
	}
	assert.Less(t, a.kept.Len(), 5000)
}

func TestAbridger_KeepsTheFirstLineOfAnError(t *testing.T) {
	const line = errorMark + "    x_test.go:5: the balance is wrong\n"
	var a abridger
	fmt.Fprint(&a, line, strings.Repeat("waiting\n", 100), frameMark+"--- FAIL: TestA (0.00s)\n")
	assert.Contains(t, a.kept.String(), line)
}

func TestRun_JudgesCodeThatPrintsTooMuch(t *testing.T) {
	if !soak.Long() {
		t.Skip("runs exercises that flood their output")
	}
	all := exercises(t)
	const source = `package x
import ("fmt"; "testing"; _ "github.com/protocluster/workshop/exercises_test/internal/hang")
func TestA(*testing.T) {}
func TestB(*testing.T) { for %s { fmt.Printf("%%-999d\n", 1) } }
`
	root := all[0].Path()
	fixture.Write(t, root, all[0].TestDir()+"/x_test.go", fmt.Sprintf(source, ""))
	fixture.Write(t, root, all[1].TestDir()+"/x_test.go", fmt.Sprintf(source, "range 10_000"))
	results, err := Run(t.Context(), root, all, Options{Timeout: 2 * time.Second, First: true})
	require.NoError(t, err)
	assert.Equal(t, Failed, results[0].Ended)
	assert.Contains(t, results[0].Test("TestB").Output, "panic: test hung: busy for 2s")
	assert.True(t, results[1].Solved())
	for _, r := range results {
		assert.Less(t, len(r.Test("TestB").Output), 200)
	}
}
