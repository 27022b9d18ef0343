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

// Belief describes a misconception.
type Belief struct {
	Misconception string
	Text          string // the assumption, as a clause starting with "that"
	Question      string // a question that challenges the assumption
	Fails         []string
}

var (
	believes = regexp.MustCompile(`(?s)\*\*You probably believe\*\*\s+(.+?)\n\n`)
	asks     = regexp.MustCompile(`(?s)\*\*One question:\*\*\s+(.+?)\n*$`)
)

// Load reads the misconceptions of an exercise.
func Load(e *course.Exercise) ([]Belief, error) {
	names, err := e.Misconceptions()
	if err != nil {
		return nil, err
	}
	var all []Belief
	for _, name := range names {
		text, err := os.ReadFile(e.Path(e.WrongDir(name), TextFile))
		if err != nil {
			return nil, err
		}
		text = append(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), '\n', '\n')
		belief, question := believes.FindSubmatch(text), asks.FindSubmatch(text)
		if belief == nil || question == nil {
			return nil, fmt.Errorf("%s/%s needs one paragraph that starts with **You probably believe** and one that "+
				"starts with **One question:**",
				e.WrongDir(name), TextFile)
		}
		b := Belief{Misconception: name, Text: words(belief[1]), Question: words(question[1])}
		if fails, err := os.ReadFile(e.Path(e.WrongDir(name), FailsFile)); err == nil {
			b.Fails = strings.Fields(string(fails))
		}
		all = append(all, b)
	}
	return all, nil
}

// Behind returns the misconception that explains the failures in r, or nil. A
// misconception matches if a failing test names it and its incorrect solution fails
// exactly the same tests. Any other set of failures has a different cause, or several.
func Behind(r *suite.Result) (*Belief, error) {
	all, err := Load(r.Exercise)
	if err != nil {
		return nil, err
	}
	fails, names := Fails(r), named(r)
	for i, b := range all {
		if slices.Contains(names, b.Misconception) && slices.Equal(b.Fails, fails) {
			return &all[i], nil
		}
	}
	return nil, nil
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

// Fails returns the sorted names of the tests that failed.
func Fails(r *suite.Result) []string {
	var names []string
	for _, t := range r.Tests {
		if t.Ended != suite.Passed && t.Ended != suite.Skipped {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	return names
}

// WriteFails records which tests an incorrect solution fails.
func WriteFails(r *suite.Result, misconception string) error {
	text := strings.Join(Fails(r), "\n") + "\n"
	return atomicfile.Write(r.Exercise.Path(r.Exercise.WrongDir(misconception), FailsFile), []byte(text))
}

func words(text []byte) string { return strings.Join(strings.Fields(string(text)), " ") }
