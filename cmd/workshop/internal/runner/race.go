package runner

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// raceOverhead is the factor by which the race detector extends the timeout.
const raceOverhead = 3

// briefRun is the time within which most tests end. Such a run would only interrupt a build that began beside it.
const briefRun = 300 * time.Millisecond

// prepareRaces compiles e for [Runner.races] while its tests run and leave a core idle. It waits for a value on started, so that it doesn't
// compete with their own build. The caller must call stop, which interrupts the build and waits for it to end.
func (rn *Runner) prepareRaces(ctx context.Context, e *course.Exercise) (started chan<- struct{}, stop func()) {
	running := make(chan struct{}, 1)
	return running, terminal.Background(ctx, func(ctx context.Context) {
		select {
		case <-ctx.Done():
		case <-running:
		}
		select {
		case <-ctx.Done():
		case <-time.After(briefRun):
			if rn.Detector.IsEnabled() {
				_ = rn.Compile(ctx, Build{Exercise: e, Race: true}) // the run with the detector reports any error
			}
		}
	})
}

// races reruns the passing exercises with the race detector and replaces the result of
// any that has a data race, since such code does not count as solved, or that gets no verdict or fails to build.
// It also reruns an exercise that crashed on a concurrent map access, because only the detector shows
// both accesses. If the detector cannot run, races records the reason in each result. It shows note meanwhile.
func (rn *Runner) races(ctx context.Context, results []*suite.Result, parts partChoice, note string) error {
	var suspects []*course.Exercise
	for _, r := range results {
		if r.Solved() && !r.Exercise.Judged || hasRace(r) {
			suspects = append(suspects, r.Exercise)
		}
	}
	if len(suspects) == 0 {
		return nil
	}
	if !rn.Detector.IsEnabled() {
		skipRaces(results, NoCompiler)
		return ctx.Err()
	}
	rn.term.ShowStatus(note)
	defer rn.term.EraseStatus()
	o := suite.Options{Race: true, Short: true, Passed: parts, Timeout: raceOverhead * suite.Timeout(suspects...)}
	raced, err := rn.runSuite(ctx, suspects, o)
	if err != nil {
		skipRaces(results, err.Error()) // unsupported platform, or not enough disk space
		return ctx.Err()
	}
	if slices.ContainsFunc(raced, func(r *suite.Result) bool { return r.Ended == suite.Broken }) && !rn.Detector.Works() {
		skipRaces(results, NoCompiler)
		return ctx.Err()
	}
	for _, again := range raced {
		if again.Ended == suite.Broken {
			again.Discard("its tests did not build with the race detector"+firstError(again.Build), "fix that error")
		}
		if again.Unjudged() == nil && !hasRace(again) {
			continue // ignore failures caused by the detector's overhead
		}
		for i, r := range results {
			if r.Exercise == again.Exercise && (r.Solved() || again.Unjudged() == nil) {
				results[i] = again
			}
		}
	}
	return nil
}

// firstError returns the first error in the output of a build, in parentheses after a space, or "" if there is none.
func firstError(build []string) string {
	for _, line := range build {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			return " (" + terminal.WithoutControls(line) + ")"
		}
	}
	return ""
}

func hasRace(r *suite.Result) bool {
	crash := diagnose.Of(r)
	return crash != nil && crash.Kind == diagnose.Race
}

// raceNote returns the status message for a learner who waits until results are checked for data races.
func raceNote(results []*suite.Result) string {
	const note = "Checking for data races (slow the first time in a chapter)…"
	if len(results) == 1 && results[0].Solved() {
		return "The tests pass. " + note
	}
	return note
}

func skipRaces(results []*suite.Result, reason string) {
	for _, r := range results {
		r.RaceSkipReason = reason
	}
}
