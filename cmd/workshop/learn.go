package main

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// next prints the learner's progress and current exercise.
func next(_ context.Context, a *app, _ []string) error {
	at, err := a.tracker.position()
	if err != nil {
		return err
	}
	if !at.Agenda.IsZero() {
		printAgenda(a.term, a.course, at.Agenda)
	}
	a.term.println(a.term.wrap(at.summary(), "") + "\n")
	a.proceed(at)
	return nil
}

// summary describes how much of the route is done. Optional exercises are counted separately.
func (at *position) summary() string {
	var required, done, optionalDone, minutes, minutesLeft int
	for _, e := range at.route {
		if at.optional(e) {
			if !at.open(e) {
				optionalDone++
			}
			continue
		}
		required++
		minutes += e.Minutes
		if at.open(e) {
			minutesLeft += e.Minutes
		} else {
			done++
		}
	}
	text := fmt.Sprintf("%s %d of %d required steps done", bar(minutes-minutesLeft, minutes), done, required)
	if optionalDone > 0 {
		text += fmt.Sprintf(", plus %d optional", optionalDone)
	}
	if hours := float64(minutesLeft) / 60; hours >= 2 {
		text += fmt.Sprintf(" (about %.0f hours left)", hours)
	} else if minutesLeft > 0 {
		text += fmt.Sprintf(" (about %d minutes left)", minutesLeft)
	}
	return text + "."
}

func printAgenda(term *terminal, c *course.Course, followed agenda.Agenda) {
	names := course.Names(followed.Exercises(c))
	term.println(term.wrap(fmt.Sprintf("Your agenda is %v: %s.", followed, strings.Join(names, ", ")), ""))
}

// proceed introduces the current exercise, or the lab that comes first. The course is complete without the optional exercises.
func (a *app) proceed(at *position) {
	e := at.current()
	if at.awaitsLab(at.tested) {
		printLabStep(a.term, at.tested)
		if !at.finishedCourse() && !at.finishedAgenda() {
			a.term.printf("  then   go tool workshop next\n  skip   go tool workshop watch %s (to go on without the lab)\n", e.Name())
			return
		}
		a.term.println()
	}
	switch {
	case at.finishedCourse():
		printCompletion(a.term)
		if at.open(e) {
			a.term.println("\nWhat remains is optional.")
		}
	case at.finishedAgenda():
		a.term.printf("%s To continue with the whole course, run:\n  go tool workshop start -agenda %s\n",
			a.term.paint(green, "You've finished the agenda!"), agenda.All)
	}
	if at.open(e) {
		a.announce(e, at)
	}
}

// printCompletion suggests what to do after the last exercise.
func printCompletion(term *terminal) {
	term.printf("You've finished the workshop! %s\n", term.paint(green, "You built a cluster and learned how to test it."))
	fmt.Fprint(term.out, "  run      go tool workshop lab up -code mine\n           go run "+
		"./chapters/chapter3/07_processes/pingpong\n  compare  go tool workshop diff mailbox (or any other exercise)\n  "+
		"break    chapters/chapter5/README.md#several-members\n  read     "+
		"chapters/chapter4/README.md#what-is-not-guaranteed\n  build    pkg/protocluster/README.md (use the library "+
		"in your own programs)\n")
}

// announce introduces an exercise and lists the steps to start it.
func (a *app) announce(e *course.Exercise, at *position) {
	c, opens := e.Chapter(), opensChapter(e, at.route)
	if opens && c.Piece != "" {
		a.term.printf("%s\n%s\n\n", a.term.paint(bold, c.Heading()), a.term.wrap(c.Piece, ""))
	}
	part := opensSection(e, at.route)
	if part != nil {
		a.term.println(a.term.paint(bold, part.Heading()))
		if at.Agenda.IsZero() { // an agenda may stop short of the goal
			a.term.println(a.term.wrap(part.Goal, ""))
		}
		a.term.println()
	}
	where := a.term.wrap(fmt.Sprintf("You are on %s.", e.Label()), "")
	a.term.println(strings.Replace(where, e.Label(), a.term.paint(bold, e.Label()), 1))
	a.term.println(a.term.wrap(fmt.Sprintf("%s About %d minutes.", e.Objective, e.Minutes), ""))
	if notice := a.runner.changeNotice(e, "  "); notice != "" {
		a.term.printf("%s", notice)
	} else if s, err := a.tracker.loadState(e); err == nil && s == changed {
		a.term.println(a.term.wrap("This exercise passed before, but its code or tests have changed. Run \"go tool "+
			"workshop test "+e.Name()+
			"\" to recheck it, or \"go tool workshop report\" to recheck everything.", "  "))
	}
	if opens && at.Agenda.IsZero() { // an agenda has no time for the introductions
		a.term.printf("  about  %s/README.md (%s)\n", path.Dir(e.TextDir()), c.Heading())
	} else if part != nil && at.Agenda.IsZero() {
		a.term.printf("  about  %s/README.md (%s)\n", path.Dir(e.TextDir()), part.Heading())
	}
	if e.Try != "" {
		a.term.printf("  first  %s\n", e.Try)
	}
	a.term.printf("  read   %s/README.md\n", e.TextDir())
	if e.HasCode() {
		a.term.printf("  write  %s\n", mainFile(e, e.LearnerDir()))
	}
	a.term.printf("  test   go tool workshop watch %s (on every save)\n         go tool workshop test %[1]s (once)\n", e.Name())
	if e.HasCode() {
		a.term.printf("  hint   go tool workshop hint %s\n", e.Name())
	}
	if further := at.nextRequired(e); further != nil {
		a.term.printf("  skip   go tool workshop watch %s (the next required step)\n", further.Name())
	}
	printDetours(a.term, at)
}

// printDetours offers the optional exercises that the route passes over just before the current one.
func printDetours(term *terminal, at *position) {
	e := at.current()
	end := slices.Index(at.route, e)
	if end < 0 || at.optional(e) || at.states[e] != untouched {
		return
	}
	begin := end
	for begin > 0 && at.optional(at.route[begin-1]) {
		begin--
	}
	heading := "\nOptional, now or later:\n"
	for _, detour := range at.route[begin:end] {
		if at.open(detour) {
			term.printf("%s  %-18s go tool workshop watch %s\n", heading, title(detour), detour.Name())
			heading = ""
		}
	}
}

// opensSection returns the section that e is the first of on the route, or nil.
func opensSection(e *course.Exercise, route []*course.Exercise) *course.Section {
	if i := slices.Index(route, e); i < 0 || i > 0 && route[i-1].Section() == e.Section() {
		return nil
	}
	return e.Section()
}

// mainFile returns the file in dir that holds e's code, or dir itself for a project.
func mainFile(e *course.Exercise, dir string) string {
	if e.IsStage() {
		return dir + "/"
	}
	return path.Join(dir, e.Package()+".go")
}

// nextRequired returns the exercise to continue with if the learner skips e. It returns nil if
// e is not optional or no required exercise follows it.
func (at *position) nextRequired(e *course.Exercise) *course.Exercise {
	if !at.optional(e) || !slices.Contains(at.route, e) {
		return nil
	}
	for _, further := range at.route[slices.Index(at.route, e)+1:] {
		if !at.extra(further) && at.open(further) {
			return further
		}
	}
	return nil
}
