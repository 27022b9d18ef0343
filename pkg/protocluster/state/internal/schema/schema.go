// Package schema holds what the two SQL stores share. schema.go compares schema versions, file.go finds the files that
// a database lacks, and sql.go has the statements that both databases accept.
package schema

import (
	"fmt"
	"io/fs"
	"slices"
)

// Steps returns the contents of schema/1.sql, schema/2.sql, and so on. Each file upgrades
// the tables from the previous version.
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

// Missing returns the steps that follow version, where 0 means that no tables exist. If
// create is false, any missing step is an error.
func Missing(steps []string, version int, create bool) ([]string, error) {
	switch {
	case version > len(steps):
		return nil, fmt.Errorf("the database has schema version %d, but this program supports only up to version %d; upgrade the program",
			version, len(steps))
	case version < len(steps) && !create:
		return nil, fmt.Errorf("the database has schema version %d, but this program needs version %d; apply %v from "+
			"the store package's schema directory, or open the store without WithoutMigration",
			version, len(steps), names(version, len(steps)))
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
