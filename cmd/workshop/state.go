package main

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// state is a learner's status on an exercise.
type state string

const (
	untouched state = "untouched" // still the stub
	started   state = "begun"
	changed   state = "changed" // passed before, but has changed since
	passed    state = "passed"
)

// state returns the status of e by comparing its files with those that last passed.
func (a *app) state(e *course.Exercise, p progress.Progress) (state, error) {
	mark, err := progress.Fingerprint(e)
	if err != nil {
		return untouched, err
	}
	switch r := p.Exercises[e.ID]; r.Passed {
	case mark:
		if r.RaceUnchecked && a.detector() {
			return changed, nil // the race detector has become available, so recheck
		}
		return passed, nil
	case "":
	default:
		return changed, nil
	}
	same, err := isStub(e, progress.Unmodified)
	if same || err != nil {
		return untouched, err
	}
	return started, nil
}

// identical reports whether two files are equal apart from line endings.
func identical(a, b []byte) bool { return checksum.Hash(a) == checksum.Hash(b) }

// isStub reports whether the learner's files for e match the stubs, according to same.
func isStub(e *course.Exercise, same func(a, b []byte) bool) (bool, error) {
	if !e.HasCode() {
		return true, nil
	}
	stubs, err := variant.Stubs(e)
	if err != nil {
		return false, err
	}
	names, err := e.Sources(e.LearnerDir())
	if err != nil || len(names) != len(stubs) {
		return false, err
	}
	for name, want := range stubs {
		got, err := os.ReadFile(e.Path(e.LearnerDir(), name))
		if errors.Is(err, os.ErrNotExist) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		if !same(got, want) {
			return false, nil
		}
	}
	return true, nil
}

// current returns the exercise that the learner should work on. That is the first one
// that has not passed, searching from the start of the last chapter the learner has
// started and wrapping around. An optional exercise is skipped once a later exercise has
// been started. If all have passed, current returns the last exercise.
func (a *app) current() (*course.Exercise, error) {
	p, err := a.progress()
	if err != nil {
		return nil, err
	}
	all := a.course.Exercises()
	if len(all) == 0 {
		return nil, errors.New("the course has no exercises yet")
	}
	states, from := map[*course.Exercise]state{}, 0
	for i, e := range all {
		if states[e], err = a.state(e, p); err != nil {
			return nil, fmt.Errorf("%s: %w", e.ID, err)
		}
		if states[e] != untouched {
			from = slices.IndexFunc(all[:i+1], func(first *course.Exercise) bool { return first.Chapter() == e.Chapter() })
		}
	}
	order := slices.Concat(all[from:], all[:from])
	open := func(e *course.Exercise) bool { return states[e] != passed }
	started := func(e *course.Exercise) bool { return states[e] != untouched }
	for _, e := range order {
		leftOut := e.Level == course.Stretch && slices.ContainsFunc(all[slices.Index(all, e)+1:], started)
		if open(e) && !leftOut {
			return e, nil
		}
	}
	if i := slices.IndexFunc(order, open); i >= 0 {
		return order[i], nil
	}
	return all[len(all)-1], nil
}
