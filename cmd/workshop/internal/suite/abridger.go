package suite

import (
	"bytes"
	"fmt"
)

// An abridger shortens the output of a test binary that runs with -test.v=test2json. It keeps the frames, which are the lines
// that report each test's progress, and the reports of crashes and data races. Of any other lines between two frames, it keeps the last.
type abridger struct {
	kept bytes.Buffer

	line    []byte // the end of the line that is being written
	printed tail   // lines that the code printed directly
	logged  tail   // indented lines, which include a test's report
	crash   int    // how many more lines may belong to a crash or a data race
}

const (
	frameMark = "\x16" // precedes a frame
	errorMark = "\x0f" // precedes the first line of a call of t.Error

	maxLine    = 2 << 10 // bytes
	maxPrinted = 10      // lines
	maxLogged  = 200     // lines
	maxCrash   = 20_000  // lines
	maxKept    = 8 << 20 // bytes, beyond which other lines are dropped; crashes may use as much again
)

func (a *abridger) Write(p []byte) (int, error) {
	for piece := range bytes.Lines(p) {
		a.line = append(a.line, piece...)
		if excess := len(a.line) - maxLine; excess > 0 {
			a.line = a.line[excess:]
		}
		if piece[len(piece)-1] == '\n' {
			a.add(a.line)
			a.line = a.line[:0]
		}
	}
	return len(p), nil
}

func (a *abridger) add(line []byte) {
	for _, start := range []string{frameMark, "panic: test hung: "} { // these may follow output that has no newline
		if i := bytes.LastIndex(line, []byte(start)); i > 0 {
			line = line[i:]
		}
	}
	switch {
	case hasPrefix(line, frameMark+"=== ", frameMark+"--- ", frameMark+"PASS", frameMark+"FAIL"):
		a.flush()
		a.kept.Write(line)
		a.crash = 0
		return
	case hasPrefix(line, "panic: ", "fatal error: ", "runtime: goroutine stack exceeds", "WARNING: DATA RACE", "SIGSEGV: "):
		a.flush()
		a.crash = maxCrash
	}
	switch {
	case a.crash > 0 && a.kept.Len() < 2*maxKept:
		a.kept.Write(line)
		a.crash--
		if hasPrefix(line, raceRule) {
			a.crash = 0
		}
	case hasPrefix(line, logIndent, errorMark+logIndent):
		a.logged.add(line, maxLogged)
	default:
		a.printed.add(line, maxPrinted)
	}
}

func (a *abridger) flush() {
	for _, t := range []*tail{&a.printed, &a.logged} {
		if a.kept.Len() < maxKept {
			t.writeTo(&a.kept)
		}
		*t = tail{}
	}
}

func hasPrefix(line []byte, prefixes ...string) bool {
	for _, prefix := range prefixes {
		if bytes.HasPrefix(line, []byte(prefix)) {
			return true
		}
	}
	return false
}

// A tail holds the last lines of some output.
type tail struct {
	lines   []string
	omitted int
}

func (t *tail) add(line []byte, limit int) {
	if len(t.lines) == limit {
		t.lines = t.lines[1:]
		t.omitted++
	}
	t.lines = append(t.lines, string(line))
}

func (t *tail) writeTo(out *bytes.Buffer) {
	if t.omitted > 0 {
		fmt.Fprintf(out, "… (lines omitted: %d)\n", t.omitted)
	}
	for _, line := range t.lines {
		out.WriteString(line)
	}
}
