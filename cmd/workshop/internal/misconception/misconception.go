// Package misconception matches a failing test run to a known misconception.
//
// Each exercise has a page, misconceptions.md, with a section for each incorrect solution.
// A section describes the mistaken assumption, asks a question about it, and lists the tests
// that the solution fails. Except for [WriteFailedTests], the functions of this package are
// safe for concurrent use.
package misconception

import (
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// Misconception describes a misconception.
type Misconception struct {
	Misconception string
	Text          string // the assumption, as a clause starting with "that"
	Question      string // a question that challenges the assumption
	FailedTests   []string
}

// Match returns the misconception that explains the failures in r, or nil. A
// misconception matches if a failing test names it and its incorrect solution fails
// exactly the same tests. Any other set of failures has a different cause, or several.
func Match(r *suite.Result) (*Misconception, error) {
	all, err := Load(r.Exercise)
	if err != nil {
		return nil, err
	}
	fails, names := FailedTests(r), named(r)
	for i, b := range all {
		if slices.Contains(names, b.Misconception) && slices.Equal(b.FailedTests, fails) {
			return &all[i], nil
		}
	}
	return nil, nil
}

// Evidence returns the failing test to show for r, or nil. That is the first test that names the
// misconception that [Match] finds, because earlier tests may fail only as a side effect. Without a
// match, it is the first failing test.
func Evidence(r *suite.Result) *suite.Test {
	if b, _ := Match(r); b != nil { // callers of Match report its errors
		for _, name := range r.Exercise.Tests {
			if t := r.Test(name); t != nil && t.Misconception == b.Misconception {
				return t
			}
		}
	}
	return r.First()
}

// named returns the misconceptions named by the failing tests in r.
func named(r *suite.Result) []string {
	var names []string
	for _, t := range r.Tests {
		if t.Misconception != "" {
			names = append(names, t.Misconception)
		}
	}
	return names
}

// FailedTests returns the sorted names of the tests that failed.
func FailedTests(r *suite.Result) []string {
	var names []string
	for _, t := range r.Tests {
		if t.Ended != suite.Passed && t.Ended != suite.Skipped {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	return names
}
