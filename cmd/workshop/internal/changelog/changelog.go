// Package changelog makes sure that an author who edits an exercise's tests either lists the
// change in the manifest or declares that it fails no solution that passed before.
package changelog

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// Name is the file in each chapter's test directory that has a line for each exercise: its ID,
// the number of changes in its manifest, and the fingerprint that its tests had with those changes.
const Name = "changes.sum"

// entry is one line of the file.
type entry struct {
	id      string
	changes int
	tests   string
}

// Check returns an error if e's tests or changes differ from the recorded ones.
func Check(e *course.Exercise) error {
	all, now, err := load(e)
	if err != nil || slices.Contains(all, now) {
		return err
	}
	if err := explained(e, all, now); err != nil {
		return err
	}
	return fmt.Errorf("%s is out of date; run \"go tool workshop author stubs %s\"", Name, e.ID)
}

// Write records e's tests and changes. It returns an error if the tests were edited and no
// change was added, unless compatible is set.
func Write(e *course.Exercise, compatible bool) error {
	all, now, err := load(e)
	if err != nil {
		return err
	}
	if err := explained(e, all, now); err != nil && !compatible {
		return err
	}
	all = append(slices.DeleteFunc(all, func(old entry) bool { return old.id == e.ID }), now)
	var text []byte
	for _, other := range e.Chapter().Exercises {
		if i := slices.IndexFunc(all, func(one entry) bool { return one.id == other.ID }); i >= 0 {
			text = fmt.Appendln(text, all[i].id, all[i].changes, all[i].tests)
		}
	}
	return atomicfile.Write(file(e), text)
}

// explained returns an error unless the manifest accounts for the difference between now and
// e's recorded entry.
func explained(e *course.Exercise, all []entry, now entry) error {
	switch i := slices.IndexFunc(all, func(old entry) bool { return old.id == e.ID }); {
	case i < 0:
		return nil
	case now.changes < all[i].changes:
		return errors.New(`an entry was removed from "changes"; restore it, because learners' progress refers to entries by position`)
	case now.changes == all[i].changes && now.tests != all[i].tests:
		return fmt.Errorf(`the tests were edited; if they can now fail a solution that passed, append {"tests": […], "why": "…"} to `+
			`the exercise's "changes" in %s, and otherwise run "go tool workshop author stubs -compatible %s"`, course.Contents, e.ID)
	}
	return nil
}

// load returns the recorded entries of e's chapter, and the entry that describes e now.
func load(e *course.Exercise) (all []entry, now entry, err error) {
	tests, err := progress.RulesFingerprint(e)
	if err != nil {
		return nil, now, err
	}
	text, err := os.ReadFile(file(e))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, now, err
	}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) == 3 {
			changes, _ := strconv.Atoi(fields[1])
			all = append(all, entry{fields[0], changes, fields[2]})
		}
	}
	return all, entry{e.ID, len(e.Changes), tests}, nil
}

func file(e *course.Exercise) string { return e.Path(path.Dir(e.TestDir()), Name) }
