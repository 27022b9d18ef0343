package docs

import (
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// logRow matches a table row that documents a log message. It captures the message up to
// its first variable part.
var logRow = regexp.MustCompile("^\\| (?:DEBUG|INFO|WARN|ERROR) \\| `(?:\\w+: )?([^`…]+)")

// source returns the library's Go source, without tests, as one string.
func source(root fs.FS) (string, error) {
	var all strings.Builder
	err := fs.WalkDir(root, "pkg", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(root, name)
		all.Write(text)
		return err
	})
	return all.String(), err
}

// logFaults reports documented log messages that do not appear in source.
func logFaults(source string, d document) []Fault {
	var faults []Fault
	for i, line := range d.prose {
		if match := logRow.FindStringSubmatch(line); match != nil && !strings.Contains(source, strings.TrimSpace(match[1])) {
			faults = append(faults, d.fault(i+1, "nothing in pkg logs %q", match[1]))
		}
	}
	return faults
}
