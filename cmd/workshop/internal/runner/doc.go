// Package runner runs the tests of exercises, and records each outcome in the learner's progress and in a verdict for the book.
//
// Start reading at runner.go, where [Runner.Try] tests one exercise. [Runner.Grade], in grade.go, tests several together.
// early.go has the passes that watch shows before they are checked for data races.
package runner
