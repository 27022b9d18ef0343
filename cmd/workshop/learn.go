package main

import (
	"context"
	"flag"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// start checks the workshop's prerequisites and shows where to begin.
func start(ctx context.Context, a *app, _ []string) error {
	const welcome = "Welcome! You'll start with a single actor, build your own cluster, and finish by writing tests " +
		"that find bugs in one. First, let's check your setup."
	fmt.Fprintf(a.out, "%s\n\n", a.wrap(welcome, ""))
	for _, runAndShow := range a.checks() {
		c := runAndShow(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		mark := a.paint(green, "ok")
		if c.fix != "" {
			mark = a.paint(red, "--")
		}
		fmt.Fprintf(a.out, "  %s  %s\n", mark, strings.TrimSpace(a.wrap(c.what, "      ")))
		if c.fix != "" {
			fmt.Fprintln(a.out, a.wrap(c.fix, "      "))
		}
	}
	fmt.Fprintln(a.out)
	return next(ctx, a, nil)
}

// next prints the learner's progress and current exercise.
func next(_ context.Context, a *app, _ []string) error {
	p, err := a.progress()
	if err != nil {
		return err
	}
	e, err := a.current()
	if err != nil {
		return err
	}
	done, count, minutes, whole := 0, 0, 0, 0
	for _, one := range a.course.Exercises() {
		s, err := a.state(one, p)
		if err != nil {
			return err
		}
		count, whole = count+1, whole+one.Minutes
		if s == passed {
			done, minutes = done+1, minutes+one.Minutes
		}
	}
	far := fmt.Sprintf("%s %d of %d exercises done (%d of %d minutes).", bar(minutes, whole), done, count, minutes, whole)
	fmt.Fprintln(a.out, a.wrap(far, "")+"\n")
	if done == count {
		a.printCompletion()
		return nil
	}
	a.announce(e)
	return nil
}

// printCompletion suggests what to do after the last exercise.
func (a *app) printCompletion() {
	fmt.Fprintf(a.out, "You've finished the workshop! %s\n", a.paint(green, "You built a cluster and learned how to test it."))
	fmt.Fprint(a.out, "  run      go run -tags=chapter4 ./cmd/member -lookup chapter4\n           go run "+
		"./chapters/chapter3/07_processes/pingpong\n  compare  go tool workshop diff 1.3 (or any other exercise)\n  "+
		"break    chapters/chapter5/README.md#several-members\n  read     "+
		"chapters/chapter4/README.md#what-is-not-guaranteed\n  build    pkg/protocluster/README.md (use the library "+
		"in your own programs)\n")
}

// announce introduces an exercise and lists the steps to start it.
func (a *app) announce(e *course.Exercise) {
	where := a.wrap(fmt.Sprintf("You are on %s: %s About %d minutes.", title(e), e.Objective, e.Minutes), "")
	fmt.Fprintln(a.out, strings.Replace(where, title(e)+":", a.paint(bold, title(e)+":"), 1))
	if p, err := a.progress(); err == nil {
		if s, err := a.state(e, p); err == nil && s == changed {
			fmt.Fprintln(a.out, a.wrap("This exercise passed before, but its code or tests have changed. Run \"go tool "+
				"workshop test "+e.ID+
				"\" to recheck it, or \"go tool workshop report\" to recheck everything.", "  "))
		}
	}
	if c := e.Chapter(); c.Exercises[0] == e {
		fmt.Fprintf(a.out, "  about  %s/README.md (%s)\n", path.Dir(e.TextDir()), c.Heading())
	}
	if e.Try != "" {
		fmt.Fprintf(a.out, "  first  %s\n", e.Try)
	}
	fmt.Fprintf(a.out, "  read   %s/README.md\n", e.TextDir())
	if e.HasCode() {
		fmt.Fprintf(a.out, "  write  %s\n", mainFile(e, e.LearnerDir()))
	}
	fmt.Fprint(a.out, "  test   go tool workshop watch (on every save)\n         go tool workshop test (once)\n")
	if e.HasCode() {
		fmt.Fprintf(a.out, "  hint   go tool workshop hint %s\n", e.ID)
	}
	if further := a.without(e); further != nil {
		fmt.Fprintf(a.out, "  skip   go tool workshop watch %s (this exercise is optional)\n", further.ID)
	}
}

// mainFile returns the file in dir that holds e's code, or dir itself for a project.
func mainFile(e *course.Exercise, dir string) string {
	if e.IsStage() {
		return dir + "/"
	}
	return path.Join(dir, e.Package()+".go")
}

// without returns the exercise to continue with if the learner skips e. It returns nil if
// e is not optional or no required exercise follows it.
func (a *app) without(e *course.Exercise) *course.Exercise {
	if e.Level != course.Stretch {
		return nil
	}
	all := a.course.Exercises()
	for _, further := range all[slices.Index(all, e)+1:] {
		if further.Level != course.Stretch {
			return further
		}
	}
	return nil
}

// list prints the exercises and their status.
func list(_ context.Context, a *app, args []string) error {
	names, err := flags("list", args, func(*flag.FlagSet) {})
	if err != nil {
		return err
	}
	only := a.course.Chapter(strings.Join(names, " "))
	if len(names) > 0 && only == nil {
		return &usageError{fmt.Sprintf("unknown chapter %q; use a chapter number, such as %s",
			strings.Join(names, " "), a.course.Chapters[0].ID)}
	}
	p, err := a.progress()
	if err != nil {
		return err
	}
	here, err := a.current()
	if err != nil {
		return err
	}
	for _, chapter := range a.course.Chapters {
		if only != nil && only != chapter {
			continue
		}
		fmt.Fprintln(a.out, chapter.Heading())
		for _, e := range chapter.Exercises {
			if e.Draft {
				continue
			}
			if err := a.row(e, p, e == here); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *app) row(e *course.Exercise, p progress.Progress, here bool) error {
	s, err := a.state(e, p)
	if err != nil {
		return err
	}
	mark, color := map[state]string{passed: "done", changed: "changed", started: "started"}[s], faint
	if s == passed {
		color = green
	}
	arrow := "  "
	if here {
		arrow = "> "
	}
	level := map[course.Level]string{course.Stretch: "optional", course.Lab: "lab"}[e.Level]
	mark = a.paint(color, fmt.Sprintf("%-7s", mark))
	beside, below := a.place(e.Objective)
	line := fmt.Sprintf("%-5s %-15s %3d min  %-8s %s", e.ID, e.Title, e.Minutes, level, beside)
	fmt.Fprintf(a.out, "%s%s  %s\n%s", arrow, mark, strings.TrimRight(line, " "), below)
	return nil
}

// place lays out an objective for list. It returns the text for the last column and any
// continuation lines. If that column is too narrow, the whole objective goes below the
// title.
func (a *app) place(objective string) (beside, below string) {
	const title, last, minimum = 17, 51, 20 // start of the title and last columns, and the last column's minimum width
	switch {
	case a.width == 0 || utf8.RuneCountInString(objective) < a.width-last:
		return objective, ""
	case a.width-last < minimum:
		return "", a.wrap(objective, strings.Repeat(" ", title)) + "\n"
	}
	first, rest, _ := strings.Cut(wrap(objective, strings.Repeat(" ", last), a.width-1), "\n")
	if rest != "" {
		rest += "\n"
	}
	return strings.TrimSpace(first), rest
}
