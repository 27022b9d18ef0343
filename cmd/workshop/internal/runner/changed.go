package runner

import (
	"errors"

	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// A pass takes two builds, one with the race detector and one without. It counts only if both were of the same code.

const changedReason = "its code, or code that it uses, changed during the run"

// discardIfChanged discards a pass, or a data race, if the files that r's tests are built from no longer match tested.
// Such a change also becomes the reason of a run without a verdict, because a half-typed line fails the second build.
func discardIfChanged(r *suite.Result, tested learner.Fingerprints) {
	isPlainFailure := !r.Solved() && !hasRace(r) && r.Unjudged() == nil
	if r.Exercise.Judged || isPlainFailure {
		return
	}
	if now, err := learner.TakeFingerprints(r.Exercise); err != nil || now != tested { // an editor may be replacing a file
		r.Discard(changedReason, "")
	}
}

// IsOutdated reports whether err means that a run has no verdict only because a file was saved meanwhile.
func IsOutdated(err error) bool {
	unjudged, ok := errors.AsType[*suite.UnjudgedError](err)
	return ok && unjudged.Reason == changedReason
}
