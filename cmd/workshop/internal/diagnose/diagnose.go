// Package diagnose explains why an exercise's tests could not run to completion, for example
// because of a compile error, panic, deadlock, data race or missing file.
//
// A diagnosis says what happened and where. It names a fix only if the evidence establishes the cause,
// which a stack trace does not: the same panic, race or leak results from many different mistakes.
//
// It works from the test result. For build failures, it also reads the package clauses of
// the learner's files and the imports of the solution. [Pointers] examines the source of any failing exercise.
package diagnose

import (
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// Diagnosis explains why the tests could not run to completion.
type Diagnosis struct {
	TimedOut bool // the tests ran until their timeout
	Kind     Kind
	Message  string      // what happened
	In       *suite.Test // the test in which it happened, or nil
	Where    []string    // up to three locations in the learner's code, or compiler errors
}

// Kind classifies an abnormal end of a test run.
type Kind string

// The kinds of abnormal end. Their values are sent to the classroom server.
const (
	Compile   Kind = "compile"   // the learner's code does not compile
	Signature Kind = "signature" // the learner's declarations no longer match the tests
	Deleted   Kind = "deleted"   // the learner's code is missing
	Stray     Kind = "stray"     // a file belongs to another package
	Untested  Kind = "untested"  // the tests are missing, or a shared package does not compile
	Panic     Kind = "panic"
	Deadlock  Kind = "deadlock" // the learner's code is blocked forever
	Stalled   Kind = "stalled"  // a wait for a mutex has stopped the virtual clock, although the code may be correct
	Leak      Kind = "leak"     // a goroutine outlived its test
	Hang      Kind = "hang"     // the tests timed out for another reason
	Race      Kind = "race"
	Exit      Kind = "exit" // the process exited early
)

// Title returns the standard name of the problem, for use as a headline.
func (k Kind) Title() string {
	switch k {
	case Compile, Signature, Stray:
		return "build failed"
	case Deleted:
		return "code not found"
	case Untested:
		return "workshop files are missing or broken"
	case Stalled:
		return "a mutex has stopped the tests' clock"
	case Leak:
		return "goroutine leak"
	case Hang:
		return "timeout"
	case Race:
		return "data race"
	case Exit:
		return "early exit"
	}
	return string(k)
}

// maxLocations is the maximum number of locations in a diagnosis.
const maxLocations = 3

// Of diagnoses r. It returns nil if the tests ran to completion, whether or not they
// passed.
func Of(r *suite.Result) *Diagnosis {
	v := classify(r)
	if v == nil {
		return nil
	}
	v.In, v.Where = r.Last(), v.Where[:min(len(v.Where), maxLocations)]
	if i := slices.IndexFunc(r.Tests, raced); v.Kind == Race && i >= 0 { // the tests continue after a race
		v.In = r.Tests[i]
	}
	return v
}

func raced(t *suite.Test) bool { return strings.Contains(strings.Join(t.Output, "\n"), raceWarning) }

func classify(r *suite.Result) *Diagnosis {
	if r.Ended == suite.Broken {
		return build(r)
	}
	if r.Ended == suite.Passed || r.Lab != nil {
		return nil
	}
	lines := slices.Clone(r.Output)
	for _, t := range r.Tests {
		if t.Ended != suite.Passed {
			lines = append(lines, t.Output...)
		}
	}
	if v := crash(r, lines); v != nil {
		return v
	}
	unfinished := func(t *suite.Test) bool { return t.Ended == suite.Unfinished }
	if len(r.Tests) == 0 || slices.ContainsFunc(r.Tests, unfinished) {
		return &Diagnosis{Kind: Exit, Message: "The test process ended before the tests finished, without a panic. Either it " +
			"was killed, or something called os.Exit, as log.Fatal does."}
	}
	return nil
}
