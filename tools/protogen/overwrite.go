package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
)

// generatedMark matches the comment with which a generator marks its output, in any language.
var generatedMark = regexp.MustCompile(`(?m)^\W*Code generated `)

// checkOverwrites returns an error if the output would replace a file that no generator wrote.
func (g *generator) checkOverwrites() error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(g.output)) {
		if !generatedMark.MatchString(g.output[name]) {
			continue // the plugin's earlier output, such as JSON, has no mark either
		}

		old, err := os.ReadFile(name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			errs = append(errs, err)
		case len(bytes.TrimSpace(old)) > 0 && !generatedMark.Match(old):
			errs = append(errs, fmt.Errorf(`cannot overwrite %s, because it has no "Code generated" comment and may be handwritten; `+
				"rename or delete it", display(name)))
		}
	}
	return errors.Join(errs...)
}
