// Package schema tells which steps are missing to the tables of a store.
package schema

import (
	"fmt"
	"io/fs"
	"slices"
)

// Steps returns the texts of 1.sql, 2.sql and so on in the folder schema: each makes the
// tables of its version from those of the version before.
func Steps(files fs.FS) ([]string, error) {
	var steps []string
	for {
		text, err := fs.ReadFile(files, fmt.Sprintf("schema/%d.sql", len(steps)+1))
		if err != nil && len(steps) > 0 {
			return steps, nil
		} else if err != nil {
			return nil, err
		}
		steps = append(steps, string(text))
	}
}

// Missing returns the steps after a version; 0 means that there are no tables. Unless
// they may be made, it is an error if any is missing.
func Missing(steps []string, version int, create bool) ([]string, error) {
	switch {
	case version > len(steps):
		return nil, fmt.Errorf("the tables are of version %d, and this program knows those up to %d; run the newer program",
			version, len(steps))
	case version < len(steps) && !create:
		return nil, fmt.Errorf("the tables are of version %d, and this program needs %d; apply %v of the folder schema"+
			" beside this package's code, or let the program do it", version, len(steps), names(version, len(steps)))
	}
	return slices.Clone(steps[max(version, 0):]), nil
}

func names(version, last int) []string {
	var all []string
	for v := version + 1; v <= last; v++ {
		all = append(all, fmt.Sprintf("%d.sql", v))
	}
	return all
}
