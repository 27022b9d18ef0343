package selfcheck

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/mutate"
	"github.com/protocluster/workshop/cmd/workshop/internal/stub"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

const (
	// survivorsFile, in a solution's directory, lists the mutants that the tests cannot
	// or need not catch. Each line has a mutant's name, " # ", and the reason.
	survivorsFile    = "survivors.txt"
	minKilledPercent = 90 // minimum percentage of mutants killed
	mutantTimeout    = 5 * time.Second
)

// mutants mutates the learner's part of each solution. The tests must kill at least 90% of
// the mutants, and every survivor needs a documented reason. Each go test run tries one
// mutant of every exercise.
func (p *Checker) mutants(ctx context.Context) (Result, error) {
	var f Result
	var all []*mutated
	for _, e := range p.independent() {
		m, err := p.mutantsOf(e)
		if err != nil {
			return f, err
		}
		all = append(all, m)
	}
	for round, some := 0, true; some; round++ {
		var err error
		if some, err = p.tryRound(ctx, all, round); err != nil {
			return f, err
		}
	}
	dead, count := 0, 0
	for _, m := range all {
		m.judge(&f)
		dead, count = dead+m.count-len(m.alive), count+m.count
	}
	f.Summary = fmt.Sprintf("killed %d of %s%s", dead, plural(count, "mutant"), p.Sample.suffix())
	return f, nil
}

// mutated holds the mutation test results of one exercise.
type mutated struct {
	exercise *course.Exercise
	mutants  []mutant
	names    map[string]bool   // names of all mutants, sampled or not
	reasons  map[string]string // documented reasons for surviving, by mutant name
	count    int               // mutants that compiled
	alive    []mutate.Mutant
	killed   map[string]bool // names of mutants killed by a test failure
}

// mutant is a mutant of the named file.
type mutant struct {
	mutate.Mutant
	file string
}

func (p *Checker) mutantsOf(e *course.Exercise) (*mutated, error) {
	written, _, err := compare(e)
	if err != nil {
		return nil, err
	}
	names, err := e.GoFiles(e.SolutionDir())
	if err != nil {
		return nil, err
	}
	m := &mutated{exercise: e, names: map[string]bool{}, killed: map[string]bool{}}
	for _, name := range names {
		text, err := os.ReadFile(e.Path(e.SolutionDir(), name))
		if err != nil {
			return nil, err
		}
		found, err := mutate.Of(name, text)
		if err != nil {
			return nil, err
		}
		for _, one := range found {
			provided := !slices.ContainsFunc(written, func(l stub.Line) bool { return l.File == name && l.Number == one.Line })
			if provided || isTest(text) && !asserts(one) {
				continue
			}
			m.names[one.Name] = true
			if p.Sample.hasName(one.Name) {
				m.mutants = append(m.mutants, mutant{one, name})
			}
		}
	}
	m.reasons, err = readReasons(e)
	return m, err
}

// isTest reports whether the solution is itself a test, as in chapter 5.
func isTest(solution []byte) bool { return bytes.Contains(solution, []byte("\"testing\"\n")) }

// asserts reports whether a mutant of a test removes one of its steps. Other mutants are
// not useful, because the values in a test are arbitrary examples.
func asserts(m mutate.Mutant) bool {
	return strings.Contains(m.Name, " is left out") && !strings.Contains(m.Name, "t.Helper()")
}

// tryRound tests the mutant at index round of each exercise, and reports whether any
// exercise had one.
func (p *Checker) tryRound(ctx context.Context, all []*mutated, round int) (some bool, err error) {
	plan := new(variant.Plan)
	var tried []*mutated
	var exercises []*course.Exercise
	for _, m := range all {
		if round >= len(m.mutants) {
			continue
		}
		one, e := m.mutants[round], m.exercise
		if err := plan.Solution(e); err != nil {
			return false, err
		}
		file := e.Path(variant.Cache, "mutants", e.Chapter().Dir, e.Dir, one.file)
		if err := atomicfile.Write(file, one.Text); err != nil {
			return false, err
		}
		plan.File(e, one.file, file)
		tried, exercises = append(tried, m), append(exercises, e)
	}
	// Selecting the tests by name includes those of an optional round, which a mutant could otherwise switch off.
	results, err := p.run(ctx, plan, exercises, suite.Options{Race: p.Race, First: true, Run: "^Test", Timeout: mutantTimeout})
	for i, r := range results {
		tried[i].take(tried[i].mutants[round].Mutant, r)
	}
	return len(tried) > 0, err
}

// take records the test result of a mutant.
func (m *mutated) take(one mutate.Mutant, r *suite.Result) {
	v := diagnose.Of(r)
	switch {
	case v != nil && v.Kind == diagnose.Compile:
		return
	case r.Solved():
		m.alive = append(m.alive, one)
	case v == nil: // killed by a test failure rather than a timeout
		m.killed[one.Name] = true
	}
	m.count++
}

// judge reports survivors that have no documented reason, and reasons that match no
// survivor.
func (m *mutated) judge(f *Result) {
	id, dead := m.exercise.ID, m.count-len(m.alive)
	if len(m.mutants) == len(m.names) && dead*100 < m.count*minKilledPercent {
		f.problem("%s: %d of %d mutants were killed, want at least %d%%", id, dead, m.count, minKilledPercent)
	}
	if excused := len(m.reasons); excused*100 > len(m.names)*(100-minKilledPercent) {
		f.problem("%s: %s lists %d of %d mutants, want at most %d%%", id, survivorsFile, excused, len(m.names), 100-minKilledPercent)
	}
	for _, one := range m.alive {
		if m.reasons[one.Name] == "" {
			f.problem("%s: line %d: surviving mutant: %s", id, one.Line, one.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.reasons)) {
		if !m.names[name] || m.killed[name] {
			f.problem("%s: %s has a stale entry, which matches no surviving mutant: %s", id, survivorsFile, name)
		}
	}
}

// readReasons returns the documented reasons for surviving, keyed by mutant name.
func readReasons(e *course.Exercise) (map[string]string, error) {
	text, err := os.ReadFile(e.Path(e.SolutionDir(), survivorsFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	reasons := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if name, why, ok := strings.Cut(strings.TrimSpace(line), " # "); ok {
			reasons[strings.TrimSpace(name)] = strings.TrimSpace(why)
		}
	}
	return reasons, nil
}
