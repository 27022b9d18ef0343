package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// poll is the interval at which watch checks for changes. Polling works on every file
// system, including container mounts and network drives.
const poll = 300 * time.Millisecond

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
	keys := a.keys(ctx)
	var seen map[*course.Exercise]string
	for {
		now, err := a.seen() // taken before the tests run, so that no save is missed
		if err != nil {
			return err
		}
		e, seen = saved(e, seen, now), now
		err = a.untilSaved(ctx, seen, func(ctx context.Context) error { return a.runAndShow(ctx, e) })
		if errors.Is(err, errSaved) {
			continue
		}
		if err != nil {
			return err
		}
		again := false
		for !again {
			key, err := a.await(ctx, seen, keys)
			if err != nil || key == "q" {
				return err
			}
			if e, again, err = a.press(ctx, e, key); err != nil {
				return err
			}
		}
	}
}

// saved returns the exercise whose code changed between before and now. It returns e if
// no exercise or several exercises changed, or if e is a lab that imports the changed
// code.
func saved(e *course.Exercise, before, now map[*course.Exercise]string) *course.Exercise {
	var changed []*course.Exercise
	for one, mark := range now {
		if old, known := before[one]; known && old != mark && one.HasCode() {
			changed = append(changed, one)
		}
	}
	if len(changed) != 1 || !e.HasCode() && before[e] != now[e] {
		return e
	}
	return changed[0]
}

// errSaved reports that the code changed while it was being tested.
var errSaved = errors.New("a file was saved")

// untilSaved runs work, canceling it and returning errSaved if a file changes. That way
// the learner does not have to wait for an infinite loop that has already been fixed.
func (a *app) untilSaved(ctx context.Context, seen map[*course.Exercise]string, work func(context.Context) error) error {
	working, giveUp := context.WithCancelCause(ctx)
	var poller sync.WaitGroup
	poller.Go(func() {
		if _, err := a.await(working, seen, nil); err == nil {
			giveUp(errSaved)
		}
	})
	err := work(working)
	giveUp(nil)
	poller.Wait()
	if errors.Is(err, context.Canceled) {
		return context.Cause(working)
	}
	return err
}

// keys returns a channel of input lines, trimmed and lowercased. A read from a terminal
// cannot be interrupted, so the goroutine runs until the input ends or the program exits.
func (a *app) keys(ctx context.Context) <-chan string {
	keys := make(chan string)
	go func() {
		defer close(keys)
		for {
			line, err := a.in.ReadString('\n')
			if err != nil {
				return
			}
			select {
			case keys <- strings.ToLower(strings.TrimSpace(line)):
			case <-ctx.Done():
				return
			}
		}
	}()
	return keys
}

// seen returns the current fingerprint of every exercise.
func (a *app) seen() (map[*course.Exercise]string, error) {
	prints := map[*course.Exercise]string{}
	for _, e := range a.course.Exercises() {
		mark, err := progress.Fingerprint(e)
		if err != nil {
			return nil, err
		}
		prints[e] = mark
	}
	return prints, nil
}

// runAndShow runs e's tests and prints the result, then rechecks any previously passing
// exercises that have changed.
func (a *app) runAndShow(ctx context.Context, e *course.Exercise) error {
	if a.screen {
		fmt.Fprint(a.out, "\x1b[H\x1b[2J") // clear the screen
	}
	r, err := a.try(ctx, e, suite.Options{})
	if err != nil {
		return err
	}
	a.notifyRoom(ctx, r)
	if err := a.result(r); err != nil {
		return err
	}
	if err := a.broken(ctx, e); err != nil {
		return err
	}
	moves := "h hint, r run, l list, q quit"
	if r.Solved() {
		if err := a.recheckStages(ctx, e); err != nil && !errors.Is(err, errFailed) {
			return err
		}
		a.printLimitations(e)
		moves = "n next, " + moves
	}
	if a.room.Begin(ctx) {
		moves += ", ? raise your hand"
	}
	fmt.Fprintf(a.out, "\n%s\n", a.paint(faint, "Save a file, or type a key and Enter: "+moves))
	return nil
}

// broken reports previously passing exercises, other than but, that now fail.
func (a *app) broken(ctx context.Context, but *course.Exercise) error {
	p, err := a.progress()
	if err != nil {
		return err
	}
	before := "\n"
	for _, e := range a.course.Exercises() {
		s, err := a.state(e, p)
		if err != nil {
			return err
		}
		if e == but || s != changed {
			continue
		}
		r, err := a.try(ctx, e, suite.Options{})
		if err != nil {
			return err
		}
		if !r.Solved() {
			fmt.Fprintf(a.out, "%s%s no longer passes. Run: go tool workshop test %s\n", before, a.paint(red, title(e)), e.ID)
			before = ""
		}
	}
	return nil
}

// await waits for a key or a file change. It returns the key, or "" for a change.
func (a *app) await(ctx context.Context, seen map[*course.Exercise]string, keys <-chan string) (string, error) {
	ticker := time.NewTicker(poll)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case key, open := <-keys:
			if open {
				return key, nil
			}
			keys = nil // input is closed; keep watching files
		case <-ticker.C:
			now, err := a.seen()
			if err != nil {
				continue // an editor may be replacing a file
			}
			for e, mark := range now {
				if seen[e] != mark {
					return "", nil
				}
			}
		}
	}
}

// press handles a key. It returns the exercise to continue with and whether to run its
// tests now. Keys that only print something leave their output on the screen.
func (a *app) press(ctx context.Context, e *course.Exercise, key string) (_ *course.Exercise, run bool, err error) {
	switch key {
	case "n":
		following, err := a.current()
		return following, true, err
	case "h":
		return e, false, hint(ctx, a, []string{e.ID})
	case "l":
		chapter, _, _ := strings.Cut(e.ID, ".") // the full list would not fit on one screen
		return e, false, list(ctx, a, []string{chapter})
	case "?":
		if err := hand(ctx, a, nil); err != nil {
			fmt.Fprintln(a.out, err) // keep watching
		}
		return e, false, nil
	case "", "r": // "" is also returned for a save
		return e, true, nil
	}
	fmt.Fprintf(a.out, "Unknown key %q. The keys are: n next, h hint, r run, l list, q quit.\n", key)
	return e, false, nil
}
