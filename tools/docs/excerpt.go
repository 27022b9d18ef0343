package docs

import (
	"io/fs"
	"path"
	"strings"
)

// excerptFaults reports the blocks that differ from the file that they quote. A block may skip code at an empty line.
func excerptFaults(root fs.FS, d document) []Fault {
	var faults []Fault
	for _, f := range d.fences {
		if f.source == "" {
			continue
		}
		text, err := fs.ReadFile(root, path.Join(path.Dir(d.file), f.source))
		if err != nil {
			faults = append(faults, d.fault(f.line-1, "%v", err))
			continue
		}
		line := f.line
		for part := range strings.SplitSeq(f.text, "\n\n") {
			if !strings.Contains(string(text), part) {
				faults = append(faults, d.fault(line, "this code is not in %s; copy it again", f.source))
			}
			line += strings.Count(part, "\n") + 2
		}
	}
	return faults
}
