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
	r := p.Exercises[e.ID]
	switch earlier, _ := e.Stages(); {
	case r.Passed == mark, r.Passed != "" && e.IsStage(): // later stages change the code, so a stage stays passed until it fails
		if r.RaceUnchecked && a.detector() {
			return changed, nil // the race detector has become available, so recheck
		}
		return passed, nil
	case r.Passed != "":
		return changed, nil
	case len(earlier) > 0 && r.Runs == 0:
		return untouched, nil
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

// states holds the status of every exercise.
type states map[*course.Exercise]state

func (a *app) states(p progress.Progress) (states, error) {
	all := states{}
	for _, e := range a.course.Exercises() {
		var err error
		if all[e], err = a.state(e, p); err != nil {
			return nil, fmt.Errorf("%s: %w", e.ID, err)
		}
	}
	return all, nil
}

// skipped reports whether the learner has moved past e, by starting one of the later
// exercises. Only an optional exercise or an untouched introduction can be skipped.
func (s states) skipped(e *course.Exercise, exercises []*course.Exercise) bool {
	later := exercises[slices.Index(exercises, e)+1:]
	return (e.Level == course.Stretch || e.IsIntroduction() && s[e] == untouched) &&
		slices.ContainsFunc(later, func(e *course.Exercise) bool { return s[e] != untouched })
}

// current returns the exercise that the learner should work on. That is the first one that
// has neither passed nor been skipped, searching from the start of the learner's chapter and
// wrapping around. If all have passed, current returns the last exercise.
func (a *app) current() (*course.Exercise, error) {
	p, err := a.progress()
	if err != nil {
		return nil, err
	}
	all := a.course.Exercises()
	if len(all) == 0 {
		return nil, errors.New("the course has no exercises yet")
	}
	s, err := a.states(p)
	if err != nil {
		return nil, err
	}
	// The learner's chapter is the last one with changes or, failing that, the one tested last.
	latest := slices.MaxFunc(all, func(x, y *course.Exercise) int { return p.Exercises[x.ID].Last.Compare(p.Exercises[y.ID].Last) })
	for _, e := range all {
		if s[e] != untouched {
			latest = e
		}
	}
	from := slices.IndexFunc(all, func(e *course.Exercise) bool { return e.Chapter() == latest.Chapter() })
	order := slices.Concat(all[from:], all[:from])
	open := func(e *course.Exercise) bool { return s[e] != passed }
	for _, e := range order {
		if open(e) && !s.skipped(e, all) {
			return e, nil
		}
	}
	if i := slices.IndexFunc(order, open); i >= 0 {
		return order[i], nil
	}
	return all[len(all)-1], nil
}
