package schema

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A File is a file of a store's schema directory that adds to the tables of 1.sql. It leaves the schema version alone,
// because the previous release refuses a newer version, and must keep running during an upgrade and after a rollback.
type File struct {
	Name string
	// Objects names the tables, indexes, triggers and columns whose presence shows that the file has been applied.
	// A column is named like grain_outbox.id.
	Objects []string
	// ScansOutbox is set if applying the file blocks saves while it reads every message.
	ScansOutbox bool
}

// Lacking returns those of files that a database with the given objects lacks.
func Lacking(objects []string, files ...File) []File {
	absent := func(object string) bool { return !slices.Contains(objects, object) }
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool { return !slices.ContainsFunc(f.Objects, absent) })
}

// These are reasons why a store leaves a file to an administrator.
var (
	ErrNoMigration = errors.New("the store was opened with WithoutMigration")
	ErrLargeOutbox = errors.New("the outbox is so large that saves would be blocked")
)

// A LackError reports the files that a database lacks.
type LackError struct {
	Files []File // in the order in which they must be applied
	Cause error  // why the store has not applied the first
}

func (e *LackError) Error() string {
	var names []string
	for _, f := range e.Files {
		names = append(names, f.Name)
	}
	return fmt.Sprintf("the database lacks part of its schema; apply %s from the store package's schema directory, "+
		"then restart this program (the store could not apply %s: %v)", strings.Join(names, ", "), names[0], e.Cause)
}

// Unwrap returns e.Cause.
func (e *LackError) Unwrap() error { return e.Cause }
