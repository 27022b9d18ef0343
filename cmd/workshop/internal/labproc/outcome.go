package labproc

import "slices"

// An Outcome is how a scene or a check has ended, in any of the labs.
type Outcome string

// The outcomes.
const (
	Failed   Outcome = "failed"
	Unjudged Outcome = "unjudged" // the run says nothing about the learner's code
	Skipped  Outcome = "skipped"  // another scene failed first
	Warned   Outcome = "warned"   // it passes, but did worse than its faults should cause
	Pending  Outcome = "pending"  // it passes, but only because it is too early to tell
	Passed   Outcome = "passed"
	Untested Outcome = "untested" // it passes, but its fault never occurred
)

// bySeverity orders the outcomes by how much they say, starting with a failure.
var bySeverity = []Outcome{Failed, Unjudged, Skipped, Warned, Pending, Passed, Untested}

// Passes reports whether o counts as a pass.
func (o Outcome) Passes() bool { return o.Compare(Skipped) > 0 }

// Compare orders outcomes by how much they say, starting with a failure.
func (o Outcome) Compare(other Outcome) int {
	return slices.Index(bySeverity, o) - slices.Index(bySeverity, other)
}

// Worst returns the result to explain, which is the first of those whose outcome says most. There must be at least one.
func Worst[R any](results []R, outcome func(R) Outcome) R {
	return slices.MinFunc(results, func(a, b R) int { return outcome(a).Compare(outcome(b)) })
}

// A Line is the result of a scene.
type Line struct {
	Outcome Outcome
	Summary string // a few words in the lab's own terms, in at most 50 columns
	Detail  string // further evidence, or ""
	Place   string // the file and line of a crash or a hang, or ""
}

// NotJudged returns the line of a scene that has no verdict, for the given reason.
func NotJudged(reason string) Line {
	return Line{Outcome: Unjudged, Summary: "not judged", Detail: reason}
}
