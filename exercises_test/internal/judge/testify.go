package judge

import (
	"path"
	"strings"
)

// condense condenses a testify failure, given as the lines that go test printed. It returns
// the most useful parts first: the test's own message, the mismatch, and the calling
// lines.
func condense(block []string) []string {
	var label string
	said := map[string][]string{}
	for _, line := range block {
		name, text, _ := strings.Cut(strings.TrimPrefix(strings.TrimLeft(line, " "), "\t"), "\t")
		if name = strings.TrimSpace(name); name != "" {
			label = name
		}
		if text = strings.TrimSpace(text); text != "" {
			said[label] = append(said[label], text)
		}
	}
	lines := said["Messages:"]
	for _, line := range said["Error:"] {
		if line == "Diff:" || line == "listA:" { // the rest repeats the values
			break
		}
		lines = append(lines, line)
	}
	if callers := callers(said["Error Trace:"]); callers != "" {
		lines = append(lines, "called from "+callers)
	}
	return lines
}

// callers lists the learner's lines in an error trace, except the first, which go test
// already prints.
func callers(trace []string) string {
	var lines []string
	for i, frame := range trace {
		if at := path.Base(frame); i > 0 && strings.Contains(at, ".go:") && !strings.Contains(at, "_test.go:") {
			lines = append(lines, at)
		}
	}
	return strings.Join(lines, ", ")
}

// isTestifyLine reports whether a line of go test output continues a testify failure.
func isTestifyLine(line string) bool {
	return strings.HasPrefix(strings.TrimLeft(line, " "), "\t")
}
