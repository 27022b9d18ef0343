// Package misconception matches a failing test run to a known misconception.
//
// Each incorrect solution comes with two files: misconception.md describes the mistaken
// assumption and asks a question about it, and fails.txt lists the tests that the
// solution fails. The functions of this package are safe for concurrent use.
package misconception

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// Names of the files that accompany an incorrect solution.
const (
	TextFile  = "misconception.md"
	FailsFile = "fails.txt"
)

// Misconception describes a misconception.
type Misconception struct {
	Misconception string
	Text          string // the assumption, as a clause starting with "that"
	Question      string // a question that challenges the assumption
	FailedTests   []string
}

var (
	assumptionPattern = regexp.MustCompile(`(?s)\*\*You probably believe\*\*\s+(.+?)\n\n`)
	questionPattern   = regexp.MustCompile(`(?s)\*\*One question:\*\*\s+(.+?)\n*$`)
)

// Load reads the misconceptions of an exercise.
func Load(e *course.Exercise) ([]Misconception, error) {
	names, err := e.Misconceptions()
	if err != nil {
		return nil, err
	}
	var all []Misconception
	for _, name := range names {
		text, err := os.ReadFile(e.Path(e.IncorrectDir(name), TextFile))
		if err != nil {
			return nil, err
		}
		text = append(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), '\n', '\n')
		assumption, question := assumptionPattern.FindSubmatch(text), questionPattern.FindSubmatch(text)
		if assumption == nil || question == nil {
			return nil, fmt.Errorf("%s/%s needs one paragraph that starts with **You probably believe** and one that "+
				"starts with **One question:**",
				e.IncorrectDir(name), TextFile)
		}
		b := Misconception{Misconception: name, Text: words(assumption[1]), Question: words(question[1])}
		if fails, err := os.ReadFile(e.Path(e.IncorrectDir(name), FailsFile)); err == nil {
			b.FailedTests = strings.Fields(string(fails))
		}
		all = append(all, b)
	}
	return all, nil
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

// WriteFailedTests records which tests an incorrect solution fails.
func WriteFailedTests(r *suite.Result, misconception string) error {
	text := strings.Join(FailedTests(r), "\n") + "\n"
	return atomicfile.Write(r.Exercise.Path(r.Exercise.IncorrectDir(misconception), FailsFile), []byte(text))
}

func words(text []byte) string { return strings.Join(strings.Fields(string(text)), " ") }
