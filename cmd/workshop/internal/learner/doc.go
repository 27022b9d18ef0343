// Package learner tells where the learner stands: which exercises have passed, and what comes next. It runs no tests, and prints
// only warnings.
//
// Start reading at tracker.go, whose [Tracker] reads and updates the saved progress. A [Position] is the learner's place in the
// course at one moment, and a [Standing] is the place within an exercise that has stages or rounds.
package learner
