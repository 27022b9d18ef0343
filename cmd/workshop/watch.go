package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os/signal"
	"strings"
	"syscall"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// watch runs an exercise's tests on every save, until ctx is done or the learner quits.
// It switches to whichever exercise was saved. In between, it compiles what the learner will need next.
func watch(ctx context.Context, a *app, args []string) error {
	names, err := flags("watch", args, func(*flag.FlagSet) {})
	if err != nil {
		return err
	}
	e, err := a.one("watch", names)
	if err != nil {
		return err
	}
	return a.watchFrom(ctx, e, "")
}

// watchFrom implements watch, starting with e. The address is that of the book, or "" if this process doesn't serve it.
func (a *app) watchFrom(ctx context.Context, e *course.Exercise, address string) error {
	ctx, cancel := signal.NotifyContext(ctx, syscall.SIGHUP) // closing the terminal doesn't reach the go command's process group
	defer cancel()
	keys := a.term.keys(ctx)
	var seen snapshot
	ahead := precompiler{compile: a.runner.compile}
	for {
		now, err := takeSnapshot(a.course.Exercises()) // taken before the tests run, so that no save is missed
		if err != nil {
			return err
		}
		e, seen = saved(e, seen, now), now
		err = seen.untilSaved(ctx, func(ctx context.Context) error { return a.runAndShow(ctx, e, address) })
		if errors.Is(err, errSaved) {
			continue
		}
		if _, unjudged := errors.AsType[*suite.UnjudgedError](err); unjudged {
			a.term.println(a.term.wrap("There is "+err.Error()+" by pressing Enter.", ""))
		} else if err != nil {
			return err
		}
		stop := ahead.start(ctx, a.runner.buildsOf(a.tracker.upcoming(e)))
		e, err = a.idle(ctx, e, seen, &keys)
		stop()
		if e == nil || err != nil {
			return err
		}
	}
}

// idle handles keys until there are tests to run, and returns their exercise. It returns nil if the learner quits.
// It replaces keys after an editor has had the input.
func (a *app) idle(ctx context.Context, e *course.Exercise, seen snapshot, keys *<-chan string) (*course.Exercise, error) {
	for {
		key, err := seen.await(ctx, *keys)
		if err != nil || key == "q" {
			return nil, err
		}
		if following, run, err := a.press(ctx, e, key); run || err != nil {
			return following, err
		}
		if key == editKey {
			*keys = a.term.keys(ctx)
		}
	}
}

// runAndShow runs e's tests and prints the result, then rechecks any previously passing
// exercises that have changed.
func (a *app) runAndShow(ctx context.Context, e *course.Exercise, address string) error {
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
	reading := a.whatToRead(e, address)
	rowsBelow := len(reading) + 3 // a blank line, the keys and the cursor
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
	a.term.println()
	for _, line := range reading {
		a.term.println(line)
	}
	a.term.println(a.term.paint(faint, "Save, or enter a key: "+moves))
	return nil
}

// whatToRead returns lines that point to the introductions before e, until the learner begins e, and to the book's address, if any.
func (a *app) whatToRead(e *course.Exercise, address string) (lines []string) {
	if at, err := a.tracker.position(); err == nil && at.states[e] == untouched {
		introductions, _ := at.way.Approach(e)
		for _, s := range introductions {
			lines = append(lines, "Read first: "+s.Page)
		}
	}
	if address != "" {
		lines = append(lines, a.term.paint(faint, "The book is at "+address))
	}
	return lines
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
