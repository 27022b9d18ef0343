package main

import (
	"fmt"
	"regexp"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// nameOf returns the name of the exercise with the given ID, or the ID if c has no such exercise.
func nameOf(c *course.Course, id string) string {
	if e, err := c.Exercise(id); err == nil {
		return e.Name()
	}
	return id
}

var numberedCommand = regexp.MustCompile(`go tool workshop (?:hint|test|replay)(?: .*)? (\d+\.\d+)$`)

// nameCommands replaces the numbers of exercises with their names in the commands that r's tests suggest.
// The tests use numbers because they don't load the course.
func nameCommands(c *course.Course, r *suite.Result) {
	for _, t := range r.Tests {
		for i, line := range t.Output {
			if m := numberedCommand.FindStringSubmatch(line); m != nil {
				id := m[1]
				t.Output[i] = line[:len(line)-len(id)] + nameOf(c, id)
			}
		}
	}
}

// mentionNamesakes prints a note if name, which selected chosen, also fits an exercise of another chapter.
func (a *app) mentionNamesakes(name string, chosen *course.Exercise) {
	for _, other := range a.course.Matches(name) {
		if other.Chapter() != chosen.Chapter() && !other.Draft {
			fmt.Fprintf(a.term.stderr, "%q means %s. For %s, use %s.\n", name, chosen.Name(), title(other), other.Name())
		}
	}
}
