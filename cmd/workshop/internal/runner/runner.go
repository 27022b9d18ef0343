package runner

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// A Runner runs the tests of exercises and records the outcomes in the tracker. Its methods print status messages and warnings,
// and leave printing the test results to the caller.
type Runner struct {
	course   *course.Course
	tracker  *learner.Tracker
	term     *terminal.Terminal
	room     *room.Reporter
	Detector Detector
	Compile  func(context.Context, Build) error // fills Go's build cache; tests replace it

	failing *course.Exercise  // the exercise of the last attempt if its causes were looked for, or nil
	lucky   []*report.Verdict // the recorded runs that have an earlier failure

	early map[*course.Exercise]earlyPass // of each exercise that has had one
}

// New returns a runner that records outcomes in tr.
func New(c *course.Course, tr *learner.Tracker, term *terminal.Terminal, reporter *room.Reporter, detector Detector) *Runner {
	return &Runner{
		course: c, tracker: tr, term: term, room: reporter, Detector: detector, Compile: compileTests,
		early: map[*course.Exercise]earlyPass{},
	}
}

// Try runs an exercise's tests and records the attempt, marking the exercise as passed if
// it is solved. A run without a verdict is not recorded, and returns a [*suite.UnjudgedError].
func (rn *Runner) Try(ctx context.Context, e *course.Exercise, o suite.Options) (*report.Verdict, error) {
	if err := rn.WarnModified(e); err != nil {
		return nil, err
	}
	return rn.Attempt(ctx, e, o, always)
}

func always(*report.Verdict) bool { return true }

// Attempt is like [Runner.Try], but does not warn about modified tests, and counts the run as work on
// e only if isWork returns true. A pass is recorded only if the tests are intact.
func (rn *Runner) Attempt(ctx context.Context, e *course.Exercise, o suite.Options,
	isWork func(*report.Verdict) bool,
) (*report.Verdict, error) {
	return rn.attempt(ctx, &trial{exercise: e, options: o, isWork: isWork})
}

// A trial is one attempt at an exercise.
type trial struct {
	exercise       *course.Exercise
	options        suite.Options
	isWork         func(*report.Verdict) bool
	postponesRaces bool // a pass is early

	// Running the tests sets these.
	modified string // see [modifiedTests]
	tested   learner.Fingerprints
	parts    partChoice
	result   *suite.Result
	causes   func() []string // see [Runner.lookForCauses]
}

// isFull reports whether t runs all tests with their usual seeds. Only the verdict of such a run replaces an early pass.
func (t *trial) isFull() bool { return t.options.Run == "" && t.options.Seed == 0 }

// suiteOptions returns the options of t, with its choice of parts.
func (t *trial) suiteOptions() suite.Options {
	o := t.options
	o.Passed = t.parts
	return o
}

// attempt runs the tests of t, and concludes it.
func (rn *Runner) attempt(ctx context.Context, t *trial) (v *report.Verdict, err error) {
	e := t.exercise
	defer rn.MarkRunning(ctx, e.ID)()
	if t.modified, err = modifiedTests(e); err != nil {
		return nil, err
	}
	broken, err := rn.regenerate(ctx, e)
	if err != nil {
		return nil, err
	}
	if broken != nil {
		rn.dropEarly(e)
		v := rn.Judge(broken, t.modified)
		rn.WarnUnsaved(rn.Save(v))
		return v, nil
	}

	if t.tested, err = learner.TakeFingerprints(e); err != nil {
		return nil, err
	}
	t.options.Width = rn.term.Width
	t.postponesRaces = t.postponesRaces && t.modified == "" && !rn.hasFailed(e, t.tested.Code)
	t.parts = rn.chooseParts(t.postponesRaces, e)
	rn.room.Begin(ctx)
	causes, stopLooking := rn.lookForCauses(ctx, e)
	defer stopLooking()
	if t.result, err = rn.run(ctx, t); err != nil {
		return nil, err
	}
	t.causes = causes
	return rn.conclude(ctx, t)
}

// conclude judges the result of t, and records the verdict.
func (rn *Runner) conclude(ctx context.Context, t *trial) (*report.Verdict, error) {
	r, o := t.result, t.options
	if !t.postponesRaces { // otherwise Confirm concludes t again
		discardIfChanged(r, t.tested)
	}
	if err := r.Unjudged(); err != nil {
		return nil, err
	}
	if err := rn.steps(ctx, t); err != nil {
		return nil, err
	}
	if r.Solved() || t.isFull() {
		if err := rn.checkRequiredParts(ctx, r, t.parts); err != nil {
			return nil, err
		}
	}

	if t.isFull() {
		rn.dropEarly(t.exercise)
	}
	v := rn.Judge(r, t.modified)
	if t.postponesRaces && v.Counts() {
		rn.passEarly(t, v)
		return v, nil
	}
	if t.isWork(v) {
		if diagnose.FailedOnOwnCode(r) {
			rn.term.ShowStatus("Looking for the cause in your code…")
			v.Causes, rn.failing = t.causes(), t.exercise
			rn.term.EraseStatus()
		}
		if !t.parts.isEarly {
			rn.RecordAttempt(v, o, t.tested)
		}
	}
	if o.Seed == 0 && (o.Run == "" || v.Kind == report.Passed) {
		rn.WarnUnsaved(rn.Save(v))
	}
	return v, nil
}

// lookForCauses returns a function with the result of [diagnose.Pointers]. If e has just failed, the search begins at once, because
// e may well fail again, and go test leaves a core idle. The caller must call stop.
func (rn *Runner) lookForCauses(ctx context.Context, e *course.Exercise) (causes func() []string, stop func()) {
	hasJustFailed := rn.failing == e
	if rn.failing = nil; !hasJustFailed {
		return func() []string { return diagnose.Pointers(ctx, e) }, func() {}
	}
	found := make(chan []string, 1)
	stop = terminal.Background(ctx, func(ctx context.Context) { found <- diagnose.Pointers(ctx, e) })
	return sync.OnceValue(func() []string { return <-found }), stop
}

// Run runs e's tests, and checks a pass for data races. It records nothing.
func (rn *Runner) Run(ctx context.Context, e *course.Exercise, o suite.Options) (*suite.Result, error) {
	r, err := rn.run(ctx, &trial{exercise: e, options: o, parts: rn.chooseParts(false, e)})
	if err != nil {
		return nil, err
	}
	if err := r.Unjudged(); err != nil {
		return nil, err
	}
	return r, nil
}

// run is like [Runner.Run], but also returns a result without a verdict. If t postpones races, it leaves the check of a pass
// to the caller.
func (rn *Runner) run(ctx context.Context, t *trial) (*suite.Result, error) {
	e, o := t.exercise, t.suiteOptions()
	note := fmt.Sprintf("Compiling and testing %s; a hung test is stopped after %.0f s…", e.Title, suite.Timeout(e).Seconds())
	if e.Judged {
		defer rn.term.ShowElapsed(ctx)()
		note, o.Lab = "Compiling the member and the lab, and playing the scenarios…", cmp.Or(o.Lab, rn.ScratchOptions())
	}
	rn.term.ShowStatus(note)
	checksRaces, stopBuilding := o.Seed == 0 && !o.Race, func() {}
	if checksRaces && !t.postponesRaces {
		o.Started, stopBuilding = rn.prepareRaces(ctx, e)
	}
	results, err := rn.runSuite(ctx, []*course.Exercise{e}, o)
	stopBuilding()
	rn.term.EraseStatus()
	if err != nil {
		return nil, err
	}
	if isPostponed := t.postponesRaces && results[0].Solved(); checksRaces && !isPostponed {
		if err := rn.races(ctx, results, t.parts, raceNote(results)); err != nil {
			return nil, err
		}
	}
	r := results[0]
	r.Partial = r.Partial || o.Run != ""
	return r, nil
}

// runSuite calls [suite.Run], and tells the learner of any download.
func (rn *Runner) runSuite(ctx context.Context, exercises []*course.Exercise, o suite.Options) ([]*suite.Result, error) {
	o.Notifier = rn.term
	return suite.Run(ctx, rn.course.Root, exercises, o)
}

// RecordAttempt saves the outcome of a run with options o in the learner's progress, and adds to v what the progress says about it.
func (rn *Runner) RecordAttempt(v *report.Verdict, o suite.Options, tested learner.Fingerprints) {
	rn.tracker.Update(v.Exercise, func(record *progress.Record) {
		v.Earlier = rn.earlierFailure(v.Result, record.Seen, tested)
		record.Runs++
		record.Tests = tested.Tests
		if v.Counts() && o.Seed == 0 {
			recordPass(record, v, tested)
			if o.Seeds == 0 {
				record.Inputs = tested.Inputs
			}
		} else if v.Ended != suite.Passed {
			recordFailure(record, v, tested)
			rn.recordSimulation(record, v, o, tested)
			if o.Run == "" && o.Seed == 0 {
				record.Failed = tested.Code
			}
		}
	})
	if v.Earlier != nil {
		rn.lucky = append(rn.lucky, v)
	}
}

// recordPass notes the pass v in record.
func recordPass(record *progress.Record, v *report.Verdict, tested learner.Fingerprints) {
	learner.RecordPass(record, v.Exercise, tested.Code, v.RaceSkipReason != "")
	record.StandIns = nil
	for _, part := range v.StandIns {
		record.StandIns = append(record.StandIns, part.ID)
	}
}

// recordFailure notes the failure v in record. The detector can miss a data race, so one that it finds cancels a pass of the same code.
func recordFailure(record *progress.Record, v *report.Verdict, tested learner.Fingerprints) {
	v.Changes = learner.RecordFailure(record, v.Result)
	if hasRace(v.Result) {
		record.Failed = tested.Code
		record.Early = progress.EarlyPass{}
		if record.Passed == tested.Code {
			record.Passed = progress.Withdrawn
		}
	}
}

// WarnModified prints a warning if e's tests were modified.
func (rn *Runner) WarnModified(e *course.Exercise) error {
	warning, err := modifiedTests(e)
	if warning != "" {
		rn.term.Printf("%s\n\n", rn.term.Wrap(warning, ""))
	}
	return err
}

// modifiedTests returns a paragraph on how e's tests were modified and how to restore them, or "" if they are intact.
func modifiedTests(e *course.Exercise) (string, error) {
	broken, err := checksum.Changes(e)
	if err != nil || len(broken) == 0 {
		return "", err
	}
	var added []string // git checkout does not remove added files
	for _, fault := range broken {
		if name, ok := strings.CutSuffix(fault, " was added"); ok {
			added = append(added, name)
		}
	}
	text := fmt.Sprintf("In %s, %s. A passing result won't count until the tests are restored.", e.TestDir(), strings.Join(broken, ", "))
	if len(added) > 0 {
		text += fmt.Sprintf(" Move %s elsewhere.", strings.Join(added, ", "))
	}
	if len(added) < len(broken) {
		text += fmt.Sprintf(" Run \"git checkout %s\" at the top of your clone to restore them.", e.TestDir())
	}
	return text, nil
}

// steps finds the steps that led to a crash by rerunning the crashed test with the same
// seeds and having it print each step immediately. It does not rerun a test that timed
// out.
func (rn *Runner) steps(ctx context.Context, t *trial) error {
	v := diagnose.Of(t.result)
	if v == nil || v.In == nil || v.TimedOut {
		return nil
	}
	rn.term.ShowStatus("Finding the steps that led to the crash…")
	defer rn.term.EraseStatus()
	crashed, o := v.In, t.suiteOptions()
	o.Steps, o.Run = true, "^"+crashed.Name+"$"
	again, err := rn.runSuite(ctx, []*course.Exercise{t.exercise}, o)
	if err != nil {
		return err
	}
	if same := again[0].Test(crashed.Name); same != nil {
		crashed.Steps = same.Steps
	}
	return nil
}
