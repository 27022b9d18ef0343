// Package progress stores a learner's progress on the learner's own machine.
//
// An exercise counts as passed as long as its code and tests have the same fingerprint as
// when they last passed, so nothing is ever marked as done by hand. A crash or a full
// disk does not lose saved progress, and an unreadable file is renamed rather than
// deleted.
//
// [Store.Update] waits up to two seconds for another process to finish its own update.
package progress

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
)

// Dir is the directory that holds progress, relative to the repository root. Git ignores
// it.
const Dir = ".workshop"

// breakThreshold is the shortest period of inactivity that counts as a break.
const breakThreshold = 5 * time.Minute

// Progress holds a learner's records for all exercises.
type Progress struct {
	Exercises map[string]Record `json:"exercises"`        // keyed by ID
	Tested    string            `json:"tested,omitempty"` // ID of the exercise that the learner last chose to test
	Place     string            `json:"place,omitempty"`  // like Tested, but only among the exercises of the agenda
	Agenda    agenda.Agenda     `json:"agenda,omitzero"`
	Chose     bool              `json:"chose,omitempty"` // the learner has chosen Agenda, even if that is the whole course
	Lines     map[string]Line   `json:"lines,omitempty"` // of the parts lab, keyed by the ID of the part's exercise
}

// A Line is the latest result of a part's scene in the parts lab.
type Line struct {
	Outcome string `json:"outcome"` // a labproc.Outcome
	Summary string `json:"summary"`
	Code    string `json:"code"` // the [Fingerprint] of the part's exercise at that time
}

// MoveTo notes that the learner has chosen to test the exercise with the given ID.
func (p *Progress) MoveTo(id string) {
	for _, tested := range []string{p.Tested, id} { // an earlier release has recorded only Tested
		if slices.Contains(p.Agenda.IDs, tested) {
			p.Place = tested
		}
	}
	p.Tested = id
}

// EditAgenda replaces the agenda with a later version. If that drops the learner's exercise, their place is just after
// those that came before it.
func (p *Progress) EditAgenda(latest agenda.Agenda) {
	remains := func(id string) bool { return slices.Contains(latest.IDs, id) }
	p.MoveTo(p.Tested)
	if at := slices.Index(p.Agenda.IDs, p.Place); at >= 0 && !remains(p.Place) {
		for _, id := range slices.Backward(latest.IDs) {
			if slices.Contains(p.Agenda.IDs[:at], id) {
				break
			}
			p.Place = id
		}
	}
	if slices.Contains(p.Agenda.IDs, p.Tested) && !remains(p.Tested) {
		p.Tested = ""
	}
	p.Agenda = latest
}

// Withdrawn replaces the fingerprint of a pass that a data race has canceled. It matches no code, but the record still shows that
// the exercise once passed, which may waive another.
const Withdrawn = "withdrawn"

// Record is a learner's progress on one exercise.
type Record struct {
	Passed        string        `json:"passed,omitempty"`   // fingerprint of the code and tests that last passed, or [Withdrawn]
	Early         EarlyPass     `json:"early,omitzero"`     // a later pass than Passed, until it has been checked for data races
	Failed        string        `json:"failed,omitempty"`   // like Passed, if the latest full run failed
	Tests         string        `json:"tests,omitempty"`    // fingerprint of the tests that last ran
	Inputs        string        `json:"inputs,omitempty"`   // [InputsFingerprint] of the last full run, if no run has failed since
	StandIns      []string      `json:"standIns,omitempty"` // IDs of the parts for which the reference solution ran in the last pass
	RaceUnchecked bool          `json:"unraced,omitempty"`  // passed without the race detector
	Revision      int           `json:"revision,omitempty"` // 1 plus the number of changes to the tests that last passed
	Recent        bool          `json:"recent,omitempty"`   // it first passed after release v0.7.0; see course.Exercise.WaivedBy
	Edition       int           `json:"edition,omitempty"`  // the course.Edition in which it first passed
	Failing       []string      `json:"failing,omitempty"`  // tests that failed in the latest failure since then
	RanLab        bool          `json:"ranLab,omitempty"`   // the lab that follows it has run since it first passed
	Hints         int           `json:"hints,omitempty"`    // highest hint level shown
	Runs          int           `json:"runs,omitempty"`
	Active        time.Duration `json:"active,omitempty"` // time spent, excluding breaks
	Last          time.Time     `json:"last,omitzero"`    // time of the last activity
	Predictions   []Prediction  `json:"predictions,omitempty"`
	Seen          Failure       `json:"seen,omitzero"` // the latest failure of a simulation; a pass doesn't clear it

	StageHints map[int]int `json:"stageHints,omitempty"` // like Hints, for each stage of From scratch or round of Whole cluster
}

// An EarlyPass is a pass that watch has shown before checking it for data races.
type EarlyPass struct {
	Code  string `json:"code"`  // [Fingerprint]
	Tests string `json:"tests"` // [TestsFingerprint]
}

// HasEarlyPass reports whether a pass awaits its check for data races.
func (r *Record) HasEarlyPass() bool { return r.Early.Code != "" }

// Failure identifies a failed test, and the code that it ran.
type Failure struct {
	Code   string `json:"code"`   // [Fingerprint]
	Inputs string `json:"inputs"` // [InputsFingerprint]
	Test   string `json:"test"`
	Page   string `json:"page"` // the base name of its trace
}

// Prediction records how well a learner predicted the test results. Score is the mean
// squared error: 0 is perfect, and always answering 50% scores 0.25.
type Prediction struct {
	At    time.Time `json:"at"`
	Tests int       `json:"tests"`
	Score float64   `json:"score"`
}

// PassedInEarlierCourse reports whether the exercise first passed in release v0.7.0 or before.
func (r *Record) PassedInEarlierCourse() bool { return r.Passed != "" && !r.Recent }

// LostToABuild reports whether the exercise has lost its pass although no test has failed since, as when its code doesn't compile.
func (r *Record) LostToABuild() bool { return r.Revision > 0 && r.Passed == "" && len(r.Failing) == 0 }

// activeAt adds the time since the last activity to Active, unless it was a break.
func (r *Record) activeAt(now time.Time) {
	if pause := now.Sub(r.Last); pause > 0 && pause < breakThreshold {
		r.Active += pause
	}
	r.Last = now
}

// Store is the progress file of one working copy.
type Store struct {
	file string
	lock string
}

// Open returns the store under root. It does not access the file system.
func Open(root string) *Store {
	dir := filepath.Join(root, Dir)
	return &Store{file: filepath.Join(dir, "progress.json"), lock: filepath.Join(dir, "progress.lock")}
}

// CorruptError reports that the progress file was unreadable and has been renamed to Backup.
type CorruptError struct {
	Backup string
	Err    error
}

func (e *CorruptError) Error() string {
	return fmt.Sprintf("your progress could not be read (%v), so the file was moved to %s; run \"go tool workshop "+
		"report\" to rebuild it", e.Err, e.Backup)
}

// Unwrap returns the decoding error.
func (e *CorruptError) Unwrap() error { return e.Err }

// Load returns the saved progress. If the error is a [*CorruptError], the progress is empty.
func (s *Store) Load() (Progress, error) {
	p := Progress{Exercises: map[string]Record{}}
	text, err := atomicfile.Read(s.file)
	if errors.Is(err, os.ErrNotExist) {
		return p, nil
	}
	if err != nil {
		return p, err
	}
	if err := json.Unmarshal(text, &p); err != nil {
		backup := s.file + ".unreadable"
		if err := os.Rename(s.file, backup); err != nil {
			return Progress{Exercises: map[string]Record{}}, err
		}
		return Progress{Exercises: map[string]Record{}}, &CorruptError{Backup: backup, Err: err}
	}
	if p.Exercises == nil {
		p.Exercises = map[string]Record{}
	}
	return p, nil
}

// Update applies change to the record of an exercise. If saving fails, the stored
// progress is unchanged.
func (s *Store) Update(id string, change func(r *Record)) error {
	return s.Change(func(p *Progress) {
		r := p.Exercises[id]
		r.activeAt(time.Now())
		change(&r)
		p.Exercises[id] = r
	})
}

// Change is like [Store.Update], for the progress as a whole.
func (s *Store) Change(change func(p *Progress)) error {
	unlock, err := acquire(s.lock)
	if err != nil {
		return fmt.Errorf("failed to save your progress: %w", err)
	}
	defer unlock()
	p, err := s.Load()
	if _, corrupt := errors.AsType[*CorruptError](err); err != nil && !corrupt {
		return fmt.Errorf("failed to save your progress: %w", err)
	}
	change(&p)
	text, encoding := json.MarshalIndent(p, "", "  ")
	if encoding == nil {
		encoding = atomicfile.Write(s.file, append(text, '\n'))
	}
	if encoding != nil {
		return fmt.Errorf("failed to save your progress: %w", encoding)
	}
	return err // nil or a *CorruptError
}
