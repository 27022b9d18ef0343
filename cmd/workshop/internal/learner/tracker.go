package learner

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// A Tracker reads and updates the learner's progress, and derives the status of each exercise from it.
type Tracker struct {
	course   *course.Course
	Store    *progress.Store // of the saved progress
	stderr   io.Writer       // for warnings about the store
	detector func() bool     // reports whether the race detector is available

	ignoresEarly bool // see [Tracker.Saved]
}

// NewTracker returns a tracker of the progress in store. It prints warnings to stderr, and
// calls detector to learn whether the race detector is available.
func NewTracker(c *course.Course, store *progress.Store, stderr io.Writer, detector func() bool) *Tracker {
	return &Tracker{course: c, Store: store, stderr: stderr, detector: detector}
}

// Progress loads the learner's progress, and adds the presumed passes. If the file was unreadable, it prints a warning
// and starts from empty progress.
func (tr *Tracker) Progress() (progress.Progress, error) {
	p, err := tr.Store.Load()
	tr.addPresumed(p)
	if lost, ok := errors.AsType[*progress.CorruptError](err); ok {
		fmt.Fprintln(tr.stderr, lost)
		return p, nil
	}
	return p, err
}

// Update changes the record for e. A failure to save is only a warning, so that the
// learner can keep working.
func (tr *Tracker) Update(e *course.Exercise, change func(r *progress.Record)) {
	if err := tr.Store.Update(e.ID, change); err != nil {
		fmt.Fprintln(tr.stderr, err)
	}
}

// A State is a learner's status on an exercise.
type State string

// The states of an exercise.
const (
	Untouched State = "untouched" // still the stub
	Started   State = "begun"     // edited, but has never passed
	Changed   State = "changed"   // passed before, but has changed since
	Passed    State = "passed"    // its current code has passed
)

// state returns the status of e by comparing its files with those that last passed.
func (tr *Tracker) state(e *course.Exercise, p progress.Progress) (State, error) {
	mark, err := progress.Fingerprint(e)
	if err != nil {
		return Untouched, err
	}
	return tr.stateAt(e, p.Exercises[e.ID], mark)
}

// stateAt returns the status of e, whose files have the fingerprint mark.
func (tr *Tracker) stateAt(e *course.Exercise, r progress.Record, mark string) (State, error) {
	if s, known := RecordedState(e, r, mark); known {
		if s == Passed && r.RaceUnchecked && tr.detector() {
			return Changed, nil // the race detector has become available, so recheck
		}
		return s, nil
	}
	same, err := IsStub(e, progress.Unmodified)
	if same || err != nil {
		return Untouched, err
	}
	return Started, nil
}

// RecordedState returns the status of e, whose code has the given fingerprint, unless that depends on whether the code is the stub.
func RecordedState(e *course.Exercise, r progress.Record, fingerprint string) (s State, known bool) {
	earlier, _ := e.Stages()
	switch {
	case r.Passed == fingerprint, r.Passed != "" && e.SharesCode(): // later stages change the code, so a stage stays passed until it fails
		return Passed, true
	case r.Passed != "":
		return Changed, true
	}
	return Untouched, e.SharesCode() && len(earlier) > 0 && r.Runs == 0
}

// LoadState loads the learner's progress, and returns the status of e.
func (tr *Tracker) LoadState(e *course.Exercise) (State, error) {
	p, err := tr.Progress()
	if err != nil {
		return Untouched, err
	}
	return tr.state(e, p)
}

// HasPassed implements [suite.Progress].
func (tr *Tracker) HasPassed(e *course.Exercise) bool {
	s, err := tr.LoadState(e)
	return err == nil && s == Passed
}

// Identical reports whether two files are equal apart from line endings.
func Identical(a, b []byte) bool { return checksum.Hash(a) == checksum.Hash(b) }

// IsStub reports whether the learner's files for e match the stubs, according to same.
func IsStub(e *course.Exercise, same func(a, b []byte) bool) (bool, error) {
	if !e.HasCode() {
		return true, nil
	}
	stubs, err := variant.Stubs(e)
	if err != nil {
		return false, err
	}
	return hasFiles(e, stubs, same)
}

// hasFiles reports whether the learner's files for e match files, according to same.
func hasFiles(e *course.Exercise, files map[string][]byte, same func(a, b []byte) bool) (bool, error) {
	names, err := e.Sources(e.LearnerDir())
	if err != nil || len(names) != len(files) {
		return false, err
	}
	for name, want := range files {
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

// States holds the status of every exercise.
type States map[*course.Exercise]State

func (tr *Tracker) states(p progress.Progress, now Snapshot) (States, error) {
	all := States{}
	for _, e := range tr.course.Exercises() {
		var err error
		if all[e], err = tr.stateAt(e, p.Exercises[e.ID], now[e]); err != nil {
			return nil, fmt.Errorf("%s: %w", e.ID, err)
		}
	}
	return all, nil
}

// StillPasses reports whether e has passed and nothing that its tests run has changed since, so that
// they need not run again. In case of an error it returns false, and the run reports the error.
func (tr *Tracker) StillPasses(e *course.Exercise) bool {
	p, err := tr.Saved().Progress()
	r := p.Exercises[e.ID]
	if err != nil || r.Inputs == "" || r.HasEarlyPass() {
		return false
	}
	if r.RaceUnchecked && tr.detector() {
		return false
	}
	if slices.ContainsFunc(e.PartExercises(), func(part *course.Exercise) bool { return tr.replacesStandIn(part, r) }) {
		return false
	}
	if mark, err := progress.Fingerprint(e); err != nil || mark != r.Passed {
		return false
	}
	inputs, err := progress.InputsFingerprint(e)
	return err == nil && inputs == r.Inputs
}

// Stale returns the exercises that passed an earlier version of their tests and
// have not been run since. It skips tests that the learner has modified.
func (tr *Tracker) Stale() ([]*course.Exercise, error) {
	p, err := tr.Progress()
	if err != nil {
		return nil, err
	}
	var stale []*course.Exercise
	for _, e := range tr.course.Exercises() {
		record := p.Exercises[e.ID]
		requested := record.LostToABuild() && record.Tests == "" // by v0.17.0, after it had repaired the code
		if record.Passed == "" && !requested {
			continue
		}
		tests, err := progress.TestsFingerprint(e)
		if err != nil {
			return nil, err
		}
		modified, err := checksum.Changes(e)
		if err != nil {
			return nil, err
		}
		if record.Tests != tests && len(modified) == 0 {
			stale = append(stale, e)
		}
	}
	return stale, nil
}

// NewestPriced returns the most recently solved exercise that has cost metrics.
func (tr *Tracker) NewestPriced() (newest *course.Exercise, err error) {
	p, err := tr.Progress()
	if err != nil {
		return nil, err
	}
	var last time.Time
	for _, e := range tr.course.Exercises() {
		if !e.HasCostMetrics() || !p.Exercises[e.ID].Last.After(last) {
			continue
		}
		if s, err := tr.state(e, p); err != nil {
			return nil, err
		} else if s == Passed {
			newest, last = e, p.Exercises[e.ID].Last
		}
	}
	if newest == nil {
		return nil, fmt.Errorf("first solve an exercise that has cost metrics: %s", strings.Join(tr.course.PricedNames(), ", "))
	}
	return newest, nil
}

// NotPassed returns the exercises whose current code has not passed.
func (tr *Tracker) NotPassed(exercises []*course.Exercise) []*course.Exercise {
	return slices.DeleteFunc(slices.Clone(exercises), tr.HasPassed)
}

// RecordLabRun notes that the learner has run the lab with the given [course.LabStep] command, so that the
// exercises that have passed no longer lead to it. A failure to save is only a warning.
func (tr *Tracker) RecordLabRun(command string) {
	err := tr.Store.Change(func(p *progress.Progress) {
		way := NewPosition(tr.course, *p, nil).Way
		for _, e := range tr.course.Exercises() {
			if lab := way.LabAfter(e); lab == nil || lab.Command != command {
				continue
			}
			markRanLab(p, e)
			if extended := way.Extended(e); extended != nil {
				markRanLab(p, extended)
			}
		}
	})
	if err != nil {
		fmt.Fprintln(tr.stderr, err)
	}
}

// markRanLab notes in p that the lab after e has run, if e has passed.
func markRanLab(p *progress.Progress, e *course.Exercise) {
	if r := p.Exercises[e.ID]; r.Passed != "" || r.HasEarlyPass() {
		r.RanLab = true
		p.Exercises[e.ID] = r
	}
}

// HasSolution reports whether the learner's code for e is the reference solution.
func HasSolution(e *course.Exercise) bool {
	files, err := variant.Reference(e)
	if err != nil {
		return false
	}
	same, err := hasFiles(e, files, Identical)
	return err == nil && same
}

// CaughtUp reports whether the learner's project is the reference solution to the stages before e.
func CaughtUp(e *course.Exercise) bool {
	earlier, _ := e.Stages()
	return len(earlier) > 0 && HasSolution(earlier[len(earlier)-1])
}
