package main

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// tidyImports moves the standard library imports of generated code into their own
// group and removes redundant import names. A name is redundant only if it is the
// name that the package declares. The declared names of message packages are in
// packageNames, by import path; all other imports are named after their directory.
func tidyImports(code string, packageNames map[string]string) string {
	const begin, end = "\nimport (\n", "\n)\n"
	before, rest, ok := strings.Cut(code, begin)
	block, after, closed := strings.Cut(rest, end)
	if !ok || !closed {
		return code
	}
	var standard, others []string
	for line := range strings.SplitSeq(block, "\n") {
		name, quoted, _ := strings.Cut(strings.TrimSpace(line), " ")
		importPath := strings.Trim(quoted, `"`)
		if base := path.Base(importPath); name == base && name == cmp.Or(packageNames[importPath], base) {
			line = "\t" + quoted
		}
		if first, _, _ := strings.Cut(importPath, "/"); strings.Contains(first, ".") {
			others = append(others, line)
		} else {
			standard = append(standard, line)
		}
	}
	if len(standard) > 0 && len(others) > 0 {
		standard = append(standard, "")
	}
	return before + begin + strings.Join(slices.Concat(standard, others), "\n") + end + after
}
