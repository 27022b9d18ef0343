package docs

import (
	"io/fs"
	"path"
	"slices"
	"strings"
)

// excerptFaults reports the blocks that differ from the file that they quote. A block may skip code at an empty line.
// It may also be indented less, and leave out comment lines and the bodies of functions.
func excerptFaults(root fs.FS, d document) []Fault {
	var faults []Fault
	for _, f := range d.fences {
		if f.source == "" || f.language == "diff" {
			continue
		}
		text, err := fs.ReadFile(root, path.Join(path.Dir(d.file), f.source))
		if err != nil {
			faults = append(faults, d.fault(f.line-1, "%v", err))
			continue
		}
		line := f.line
		for part := range strings.SplitSeq(f.text, "\n\n") {
			if !quotes(part, string(text)) {
				faults = append(faults, d.fault(line, "this code is not in %s; copy it again", f.source))
			}
			line += strings.Count(part, "\n") + 2
		}
	}
	return faults
}

// quotes reports whether part consists of consecutive lines of source, or of signatures of its functions.
func quotes(part, source string) bool {
	want, have := trimmedLines(part), trimmedLines(source)
	for i := range have {
		if startsWith(have[i:], want) {
			return true
		}
	}
	return !slices.ContainsFunc(want, func(line string) bool {
		return !strings.HasPrefix(line, "func ") || !strings.Contains(source, "\n"+line+" {")
	})
}

// startsWith reports whether have starts with want, apart from comments that want omits. The output
// of an example is a comment too, but must be quoted in full.
func startsWith(have, want []string) bool {
	inOutput := false
	for _, line := range have {
		inOutput = inOutput || strings.HasPrefix(line, "// Output:") && len(want) > 0
		switch {
		case len(want) > 0 && line == want[0]:
			want = want[1:]
		case !strings.HasPrefix(line, "//"):
			return len(want) == 0
		case inOutput:
			return false
		}
	}
	return len(want) == 0
}

func trimmedLines(text string) []string {
	var lines []string
	for line := range strings.Lines(text) {
		lines = append(lines, strings.TrimSpace(line))
	}
	return lines
}
