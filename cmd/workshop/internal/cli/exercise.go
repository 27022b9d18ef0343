package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
)

// OneExercise returns the named exercise, the current one of the named chapter, or by default the one that
// the learner is in.
func (a *App) OneExercise(command string, names []string) (*course.Exercise, error) {
	switch names = joinTitles(a.Course, names); len(names) {
	case 0:
		return a.here()
	case 1:
		if c := a.Course.Chapter(names[0]); c != nil {
			return a.Tracker.CurrentIn(c)
		}
		e, err := a.Course.Exercise(names[0])
		if err != nil {
			return nil, Usagef("%v", err)
		}
		a.mentionNamesakes(names[0], e)
		return e, nil
	}
	return nil, Usagef("%s takes one exercise, such as kinds", command)
}

// here returns the exercise that the working directory belongs to, or else the current one.
func (a *App) here() (*course.Exercise, error) {
	for _, e := range a.Course.Exercises() {
		inside := func(dir string) bool {
			below, err := filepath.Rel(e.Path(dir), a.Dir)
			return err == nil && filepath.IsLocal(below)
		}
		switch {
		case inside(e.TextDir()), inside(e.TestDir()):
			return e, nil
		case inside(e.LearnerDir()): // the package that all stages share
			return a.Tracker.CurrentIn(e.Chapter())
		}
	}
	return a.Tracker.Current()
}

// mentionNamesakes prints a note if name, which selected chosen, also fits an exercise of another chapter.
func (a *App) mentionNamesakes(name string, chosen *course.Exercise) {
	for _, other := range a.Course.Matches(name) {
		if other.Chapter() != chosen.Chapter() && !other.Draft {
			fmt.Fprintf(a.Term.Stderr, "%q means %s. For %s, use %s.\n", name, chosen.Title, other.Title, other.Name())
		}
	}
}

// SelectExercises returns the named exercises and those of the named chapters, or all exercises
// if names is empty.
func SelectExercises(c *course.Course, names []string) ([]*course.Exercise, error) {
	if len(names) == 0 {
		return c.Exercises(), nil
	}
	var all []*course.Exercise
	for _, name := range joinTitles(c, names) {
		if chapter := c.Chapter(name); chapter != nil {
			all = append(all, chapter.Filter(c.Exercises())...)
			continue
		}
		e, err := c.Exercise(name)
		if err != nil {
			return nil, Usagef("%v", err)
		}
		all = append(all, e)
	}
	return all, nil
}

// joinTitles joins the arguments that spell a title of several words, so that it needs no quotes.
func joinTitles(c *course.Course, args []string) []string {
	var names []string
	for len(args) > 0 {
		n := len(args)
		for n > 1 && !isTitle(c, strings.Join(args[:n], " ")) {
			n--
		}
		names, args = append(names, strings.Join(args[:n], " ")), args[n:]
	}
	return names
}

func isTitle(c *course.Course, text string) bool {
	return slices.ContainsFunc(c.Exercises(), func(e *course.Exercise) bool { return strings.EqualFold(e.Title, text) })
}

// RequireTests returns a usage error if e has a lab instead of tests.
func RequireTests(e *course.Exercise) error {
	if e.Judged {
		return Usagef("%s has scenarios instead of tests; to play one and open its trace, run: %s -trace kill",
			e.Title, runner.ScratchCommand)
	}
	return nil
}
