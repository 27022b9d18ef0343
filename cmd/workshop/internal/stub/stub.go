// Package stub generates the stub that a learner starts from. The solution is its only
// source, so the two cannot drift apart.
//
// A solution is a valid Go or .proto file that contains these markers:
//
//	//workshop:solution
//	…                          omitted from the stub
//	//workshop:end
//	//workshop:stub return 0   appears in the stub, without the marker
package stub

import (
	"bytes"
	"fmt"
	"go/format"
	"path"
	"strings"
)

const (
	prefix = "//workshop:"
	begin  = "//workshop:solution"
	end    = "//workshop:end"
	keep   = "//workshop:stub"
)

// Of returns the formatted stub for a solution. The name determines the file type and
// appears in errors.
func Of(name string, solution []byte) ([]byte, error) {
	var out bytes.Buffer
	open, marked := 0, false // open is the line of the unclosed marker, or 0
	for i, line := range strings.Split(strings.ReplaceAll(string(solution), "\r\n", "\n"), "\n") {
		number, trimmed := i+1, strings.TrimSpace(line)
		marker, rest, _ := strings.Cut(trimmed, " ")
		switch {
		case marker == begin && open > 0:
			return nil, fmt.Errorf("%s:%d: %s is nested in the block opened on "+
				"line %d; close that block with %s first", name, number, begin, open, end)
		case marker == begin:
			open, marked = number, true
		case marker == end && open == 0:
			return nil, fmt.Errorf("%s:%d: %s without a preceding %s", name, number, end, begin)
		case marker == end:
			open = 0
		case open > 0 && strings.HasPrefix(trimmed, prefix):
			return nil, fmt.Errorf("%s:%d: %s is inside the block opened on line %d; move it after %s", name, number, marker, open, end)
		case open > 0:
		case marker == keep:
			out.WriteString(rest + "\n")
		case strings.Contains(line, prefix):
			return nil, fmt.Errorf("%s:%d: %q is not a valid marker; put "+
				"%s, %s or %s on a line of its own", name, number, trimmed, begin, end, keep)
		default:
			out.WriteString(line + "\n")
		}
	}
	switch {
	case open > 0:
		return nil, fmt.Errorf("%s:%d: %s is never closed with %s", name, open, begin, end)
	case !marked:
		return nil, fmt.Errorf("%s: no solution block; mark the learner's code with %s and %s", name, begin, end)
	}
	text, err := formatted(name, out.Bytes())
	if err != nil {
		return nil, fmt.Errorf("%s: the stub is not valid Go: %w", name, err)
	}
	return append(bytes.TrimSpace(text), '\n'), nil
}

// formatted runs gofmt on text if name is a Go file.
func formatted(name string, text []byte) ([]byte, error) {
	if path.Ext(name) != ".go" {
		return text, nil
	}
	return format.Source(text)
}

// Plain returns a solution with its markers removed, as a learner would have written it.
func Plain(name string, solution []byte) ([]byte, error) {
	var out bytes.Buffer
	for line := range strings.Lines(strings.ReplaceAll(string(solution), "\r\n", "\n")) {
		if !strings.HasPrefix(strings.TrimSpace(line), prefix) {
			out.WriteString(line)
		}
	}
	return formatted(name, out.Bytes())
}
