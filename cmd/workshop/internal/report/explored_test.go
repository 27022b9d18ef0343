package report

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/trace"
)

func TestExplored_MovesIntoTheTestsReport(t *testing.T) {
	step := trace.Row{Text: "  0.007s  member 1  receive   Wallet/ann  " + strings.Repeat("Deposit ", 30)}
	table := append(slices.Repeat([]trace.Row{step}, 50),
		trace.Row{Text: "  0.010s  member 1  FAULT     Wallet/ann  killed", IsFault: true},
		trace.Row{Text: "  6.095s  member 1  recover               restarted"})
	log := []string{"    p_test.go:60: Credit is refunded.", "        testkit: the scenario failed under schedule kill@saved:Wallet/ann#3"}
	report := []suite.Part{
		{Role: suite.Text, Lines: []string{"    Credit is refunded.", "    Credit is", "    missing."}},
		{Role: suite.Advice, Lines: []string{"    ", "    Which step was lost?"}},
		{Role: suite.Read, Lines: []string{"    read:    README.md"}},
	}
	logged := []suite.Part{{Role: suite.Explored, Lines: log}}
	file, term := filepath.Join(t.TempDir(), "trace.html"), &terminal.Terminal{Width: 80}
	run := trace.Trace{Schedule: "kill@saved:Wallet/ann#3", Failure: &trace.Failure{
		Mistakes: []string{"Credit is missing.", "A goroutine leaked."}, Lesson: "A member was killed.", Table: table,
		Missing: []string{"Wallet/ann receives Refund"}, Caveat: "The replay differed: the schedule failed again in only 2 of 5 replays.",
	}}
	if err := run.WriteFile(file); err != nil {
		t.Fatal(err)
	}
	p := &page{term: term}
	new(Verdict).addLog(p, slices.Concat(logged, report), file)
	text := p.String()
	lines := strings.Split(text, "\n")
	if len(lines) > 25 || slices.ContainsFunc(lines, func(line string) bool { return len([]rune(line)) >= term.Width }) {
		t.Errorf("the report doesn't fit in 25 lines of %d columns:\n%s", term.Width, text)
	}
	for _, want := range []string{
		"Credit is refunded.", "missing.", "A goroutine leaked.", "kill@saved", "A member was killed.", "FAULT", "restarted",
		"receives Refund", "only 2 of 5", "Which step was lost?",
	} {
		if n := strings.Count(text, want); n != 1 {
			t.Errorf("%q appears %d times, want once:\n%s", want, n, text)
		}
	}

	x := exploredIn(slices.Concat(logged, report), file)
	for _, want := range []string{"A goroutine leaked.", "kill@saved", "A member was killed.", "receives Refund", "only 2 of 5"} {
		assert.Contains(t, strings.Join(x.notes(), "\n"), want, "the book explains less than the terminal")
	}
	assert.Contains(t, x.steps(), "0.010s member 1 FAULT Wallet/ann killed")
	assert.Nil(t, exploredIn(logged, file))
	assert.Nil(t, exploredIn(report, file))

	p.shorten(1, "More")
	assert.Contains(t, p.String(), "… 52 earlier steps")
}
