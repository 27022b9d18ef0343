package course

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Name returns the shortest name that identifies e in any command: its directory without the number, such as "lease".
// If another exercise or a chapter has that name too, the chapter's directory comes first, as in "chapter4/state".
func (e *Exercise) Name() string {
	name, c := e.baseName(), e.chapter.course
	isNamesake := func(other *Exercise) bool { return other != e && other.baseName() == name }
	switch {
	case c.Chapter(name) != nil, slices.ContainsFunc(e.chapter.Exercises, isNamesake): // only the number tells them apart
		return path.Join(e.chapter.Dir, e.Dir)
	case slices.ContainsFunc(c.All(), isNamesake):
		return path.Join(e.chapter.Dir, name)
	}
	return name
}

func (e *Exercise) baseName() string {
	_, name, _ := strings.Cut(e.Dir, "_")
	return name
}

func (e *Exercise) isCalled(name string) bool {
	return name == e.ID || name == e.Dir || name == e.baseName() || name == e.Package()
}

// Label returns the heading of e's lesson, such as "Part 2, step 2: Lease (4.15)", "Chapter 1, optional: Identity (1.5)"
// or "Capstone, step 3: Holds (6.3)".
func (e *Exercise) Label() string {
	where := "Chapter " + e.chapter.ID
	if e.section != nil {
		where = fmt.Sprint("Part ", e.section.number)
	} else if e.IsStage() {
		where, _, _ = strings.Cut(e.chapter.Title, ":")
	}
	step := "optional"
	if n := e.Step(); n > 0 {
		step = fmt.Sprint("step ", n)
	}
	return fmt.Sprintf("%s, %s: %s (%s)", where, step, e.Title, e.ID)
}

// Step returns the position of e, from 1, among the required exercises and labs of its section, or of its chapter if that has no
// sections. It returns 0 if e is optional.
func (e *Exercise) Step() int {
	if e.Level == Stretch {
		return 0
	}
	step := 1
	for _, earlier := range e.chapter.Exercises[:slices.Index(e.chapter.Exercises, e)] {
		if earlier.section == e.section && earlier.Level != Stretch && !earlier.Draft {
			step++
		}
	}
	return step
}

// Names returns the [Exercise.Name] of each exercise.
func Names(exercises []*Exercise) []string {
	var names []string
	for _, e := range exercises {
		names = append(names, e.Name())
	}
	return names
}

// Exercise looks up an exercise by name ("failover" or "chapter4/failover"), ID ("4.6"), directory or package name.
// A name that several chapters have means the first one's exercise, so that a later chapter never changes what a command does.
func (c *Course) Exercise(name string) (*Exercise, error) {
	switch found := c.Matches(name); {
	case len(found) == 0:
		return nil, fmt.Errorf("unknown exercise %q; the exercises are %s", name, strings.Join(Names(c.Exercises()), ", "))
	case found[0].Draft:
		return nil, fmt.Errorf("exercise %s (%s) is still a draft", found[0].ID, found[0].Title)
	default:
		return found[0], nil
	}
}

// Matches returns all the exercises that name could mean, including drafts, in course order.
func (c *Course) Matches(name string) []*Exercise {
	dir, base := path.Split(strings.ToLower(strings.TrimSuffix(filepath.ToSlash(name), "/")))
	found := slices.DeleteFunc(c.All(), func(e *Exercise) bool { return !e.isCalled(base) })
	chapter := c.Chapter(dir)
	if i := slices.IndexFunc(found, func(e *Exercise) bool { return e.chapter == chapter }); i >= 0 {
		return found[i : i+1]
	}
	return found
}
