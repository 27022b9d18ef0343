package suite

import (
	"regexp"
	"slices"
	"strings"
)

// logIndent begins every line that a test logs or reports.
const logIndent = "    "

var (
	logEntry   = regexp.MustCompile(`^ +\S+\.go:\d+: `)
	crashStart = regexp.MustCompile(`^(panic: |fatal error: |runtime: goroutine stack exceeds|SIGSEGV: )`)
	goSummary  = regexp.MustCompile(`^((PASS|FAIL|exit status \d+)$|(ok  |FAIL)\t|signal: |-test\.shuffle )`)

	crashInLine  = regexp.MustCompile(`panic: |fatal error: `)
	runningStack = regexp.MustCompile(`^goroutine \d+ .*\[running`)
)

// Printed returns the lines that the code wrote to standard output or standard error during t. It leaves out
// the test's own log and report, and the reports of crashes and data races. If t has run the code several times and
// reported a failure, it returns only the lines of the run that failed first.
func (t *Test) Printed() []string {
	if t.failedRun == 0 {
		return printed(t.unlogged)
	}
	end := len(t.unlogged)
	if t.failedRun < len(t.runStarts) {
		end = t.runStarts[t.failedRun]
	}
	return printed(t.unlogged[t.runStarts[t.failedRun-1]:end])
}

// printedSet returns the lines that the code printed in any run.
func (t *Test) printedSet() map[string]bool {
	set := map[string]bool{}
	for _, line := range printed(t.unlogged) {
		set[line] = true
	}
	return set
}

// Printed is like [Test.Printed], for the lines that were written outside any test.
func (r *Result) Printed() []string { return printed(r.Output) }

// addOutput records a line. An indented one is the test's own, unless it continues what the code was printing.
func (t *Test) addOutput(line string) {
	if i := strings.Index(line, "panic: test hung: "); i > 0 && !strings.HasPrefix(line, logIndent) { // after a print without a newline
		t.addOutput(line[:i])
		line = line[i:]
	}
	if runningStack.MatchString(line) {
		t.Output, t.unlogged = separateCrash(t.Output), separateCrash(t.unlogged)
	}
	t.Output = append(t.Output, line)
	inReport := t.reports > 0 && t.failedRun == len(t.runStarts) // which another goroutine's print may interrupt
	continuesPrint := t.printing && !inReport && !logEntry.MatchString(line)
	t.printing = !strings.HasPrefix(line, logIndent) || continuesPrint
	if t.printing {
		t.unlogged = append(t.unlogged, line)
	} else if t.part != nil {
		t.announced[len(t.Output)-1] = t.part
	}
}

// separateCrash gives a crash a line of its own if it follows a print without a newline. The lines are those before a stack, where
// Go writes the crash, perhaps a signal, and a blank line.
func separateCrash(lines []string) []string {
	n := len(lines)
	if n < 2 || lines[n-1] != "" || slices.ContainsFunc(lines, crashStart.MatchString) {
		return lines
	}
	for i := n - 2; i >= max(0, n-3); i-- {
		if at := crashInLine.FindStringIndex(lines[i]); at != nil {
			return slices.Replace(lines, i, i+1, lines[i][:at[0]], lines[i][at[0]:])
		}
	}
	return lines
}

func printed(output []string) (lines []string) {
	isRace := inRaceReport(output)
	for i, line := range output {
		if isRace[i] {
			continue
		}
		if crashStart.MatchString(line) {
			break
		}
		if !goSummary.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}
