package suite

import (
	"regexp"
	"strings"
)

// logIndent begins every line that a test logs or reports.
const logIndent = "    "

var (
	logEntry   = regexp.MustCompile(`^ +\S+\.go:\d+: `)
	crashStart = regexp.MustCompile(`^(panic: |fatal error: |runtime: goroutine stack exceeds|SIGSEGV: )`)
	goSummary  = regexp.MustCompile(`^((PASS|FAIL|exit status \d+)$|(ok  |FAIL)\t|signal: |-test\.shuffle )`)
)

// Printed returns the lines that the code wrote to standard output or standard error during t. It leaves out
// the test's own log and report, and the reports of crashes and data races.
func (t *Test) Printed() []string { return printed(t.unlogged) }

// Printed is like [Test.Printed], for the lines that were written outside any test.
func (r *Result) Printed() []string { return printed(r.Output) }

// addOutput records a line. An indented one is the test's own, unless it continues what the code was printing.
func (t *Test) addOutput(line string) {
	if i := strings.Index(line, "panic: test hung: "); i > 0 && !strings.HasPrefix(line, logIndent) { // after a print without a newline
		t.addOutput(line[:i])
		line = line[i:]
	}
	t.Output = append(t.Output, line)
	t.printing = !strings.HasPrefix(line, logIndent) || t.printing && !logEntry.MatchString(line)
	if t.printing {
		t.unlogged = append(t.unlogged, line)
	}
}

func printed(output []string) (lines []string) {
	for _, line := range withoutRaces(output) {
		if crashStart.MatchString(line) {
			break
		}
		if !goSummary.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}
