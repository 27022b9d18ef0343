package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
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

// mentionNamesakes prints a note if name, which selected chosen, also fits an exercise of another chapter.
func (a *app) mentionNamesakes(name string, chosen *course.Exercise) {
	for _, other := range a.course.Matches(name) {
		if other.Chapter() != chosen.Chapter() && !other.Draft {
			fmt.Fprintf(a.term.Stderr, "%q means %s. For %s, use %s.\n", name, chosen.Title, other.Title, other.Name())
		}
	}
}
