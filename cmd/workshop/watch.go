package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// watch runs an exercise's tests on every save, until ctx is done or the learner quits.
// It switches to whichever exercise was saved.
func watch(ctx context.Context, a *app, args []string) error {
	names, err := flags("watch", args, func(*flag.FlagSet) {})
	if err != nil {
		return err
	}
	e, err := a.one("watch", names)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	keys := a.term.keys(ctx)
	var seen snapshot
	for {
		now, err := takeSnapshot(a.course.Exercises()) // taken before the tests run, so that no save is missed
		if err != nil {
			return err
		}
		e, seen = saved(e, seen, now), now
		err = seen.untilSaved(ctx, func(ctx context.Context) error { return a.runAndShow(ctx, e) })
		if errors.Is(err, errSaved) {
			continue
		}
		if _, unjudged := errors.AsType[*suite.UnjudgedError](err); unjudged {
			a.term.println(a.term.wrap("There is "+err.Error()+" by pressing Enter.", ""))
		} else if err != nil {
			return err
		}
		again := false
		for !again {
			key, err := seen.await(ctx, keys)
			if err != nil || key == "q" {
				return err
			}
			if e, again, err = a.press(ctx, e, key); err != nil {
				return err
			}
			if key == editKey {
				keys = a.term.keys(ctx)
			}
		}
	}
}

// runAndShow runs e's tests and prints the result, then rechecks any previously passing
// exercises that have changed.
func (a *app) runAndShow(ctx context.Context, e *course.Exercise) error {
	a.term.clearScreen()
	a.term.measure()
	a.tracker.moveTo(e)
	r, err := a.runner.try(ctx, e, suite.Options{})
	if err != nil {
		return err
	}
	a.notifyRoom(ctx, r)
	report, err := a.term.capture(func() error { return a.runner.printReport(r) })
	if err != nil {
		return err
	}
	others, err := a.runner.changedExercises(e)
	if err != nil {
		return err
	}
	rowsBelow := 3 // a blank line, the keys and the cursor
	if len(others) > 0 {
		rowsBelow++ // for those that no longer pass
	}
	a.term.printf("%s", shorten(report, a.term.width, a.term.height-rowsBelow,
		a.term.paint(faint, "See the full report: go tool workshop test "+e.Name())))
	if err := a.runner.recheckChanged(ctx, others); err != nil {
		return err
	}
	moves := "e edit, h hint, r run, l list, q quit"
	if r.Solved() {
		if err := a.runner.recheckStages(ctx, e); err != nil && !errors.Is(err, errFailed) {
			return err
		}
		printLimitations(a.term, e)
		if at, err := a.tracker.position(); err == nil && at.awaitsLab(e) {
			a.term.println()
			printLabStep(a.term, e)
		} else if err == nil {
			printDetours(a.term, at)
		}
		moves = "n next, " + moves
	}
	if a.room.Begin(ctx) {
		moves += ", ? raise your hand"
	}
	a.term.printf("\n%s\n", a.term.paint(faint, "Save, or enter a key: "+moves))
	return nil
}

// press handles a key. It returns the exercise to continue with and whether to run its
// tests now. Keys that only print something leave their output on the screen.
func (a *app) press(ctx context.Context, e *course.Exercise, key string) (_ *course.Exercise, run bool, err error) {
	switch key {
	case "n":
		at, err := a.tracker.position()
		if err != nil {
			return e, false, err
		}
		if following := at.current(); at.open(following) {
			return following, true, nil
		}
		a.proceed(at) // nothing is left
		return e, false, nil
	case editKey:
		file := fileToEdit(e)
		a.term.printf("Opening %s…\n", file)
		if err := a.term.edit(ctx, e.Path(file)); err != nil {
			a.term.println(a.term.wrap(fmt.Sprintf("Could not edit the file: %v.", err), "")) // keep watching
		}
		return e, false, nil
	case "h":
		return e, false, hint(ctx, a, []string{e.ID})
	case "l":
		chapter, _, _ := strings.Cut(e.ID, ".") // the full list would not fit on one screen
		return e, false, list(ctx, a, []string{chapter})
	case "?":
		if err := hand(ctx, a, nil); err != nil {
			a.term.println(err) // keep watching
		}
		return e, false, nil
	case "", "r": // "" is also returned for a save
		return e, true, nil
	}
	a.term.printf("Unknown key %q. The keys are: n next, e edit, h hint, r run, l list, q quit.\n", key)
	return e, false, nil
}
