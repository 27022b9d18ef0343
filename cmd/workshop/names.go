package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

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

var (
	numberedNeed    = regexp.MustCompile(`needs exercise (\d+\.\d+)`)
	numberedCommand = regexp.MustCompile(`go tool workshop (?:hint|test|replay)(?: .*)? (\d+\.\d+)$`)
)

// nameCommands replaces the numbers of exercises with their names in the commands that r's tests suggest, and with
// their titles where a test needs another exercise. The tests use numbers because they don't load the course.
func nameCommands(c *course.Course, r *suite.Result) {
	for _, t := range r.Tests {
		for i, line := range t.Output {
			if m := numberedNeed.FindStringSubmatch(line); m != nil {
				line = strings.Replace(line, m[0], "needs "+c.TitleOf(m[1]), 1)
				t.Output[i] = line
			}
			if m := numberedCommand.FindStringSubmatch(line); m != nil {
				id := m[1]
				t.Output[i] = line[:len(line)-len(id)] + c.NameOf(id)
			}
		}
	}
}

// mentionNamesakes prints a note if name, which selected chosen, also fits an exercise of another chapter.
func (a *app) mentionNamesakes(name string, chosen *course.Exercise) {
	for _, other := range a.course.Matches(name) {
		if other.Chapter() != chosen.Chapter() && !other.Draft {
			fmt.Fprintf(a.term.Stderr, "%q means %s. For %s, use %s.\n", name, chosen.Title, other.Title, other.Name())
		}
	}
}
