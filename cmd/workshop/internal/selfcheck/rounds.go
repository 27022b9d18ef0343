package selfcheck

import (
	"context"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// rounds checks that the solution to each round passes it, and fails the next one.
func (p *Checker) rounds(ctx context.Context, f *Result) error {
	for _, e := range p.written() {
		edits, err := e.Rounds()
		if err != nil {
			return err
		}
		for round := 1; round <= len(edits); round++ {
			plan := new(variant.Plan)
			if err := plan.Rounds(e, edits[:round]); err != nil {
				return err
			}
			results, err := p.run(ctx, plan, []*course.Exercise{e}, suite.Options{Race: p.Race})
			if err != nil {
				return err
			}
			if problem := roundProblem(results[0], round, len(edits)); problem != "" {
				f.problem("%s: the solution to round %d %s", e.ID, round, problem)
			}
		}
	}
	return nil
}

func roundProblem(r *suite.Result, round, last int) string {
	first := r.First()
	switch {
	case r.Solved() && round == last:
		return ""
	case r.Solved():
		return "passes the next round too"
	case first == nil || diagnose.Of(r) != nil || course.RoundOf(first.Name) != round+1:
		return "fails, but not with a report from the next round: " + describeFailure(r)
	case !strings.HasPrefix(first.Report.Section, fmt.Sprintf("round-%d-", round+1)):
		return fmt.Sprintf("fails %s, which links to #%s instead of that round", first.Name, first.Report.Section)
	}
	return ""
}

// roundEdits checks that the edits of e's rounds apply.
func roundEdits(e *course.Exercise) []string {
	edits, err := e.Rounds()
	if err == nil && len(edits) > 0 {
		_, err = variant.AfterRounds(e, edits)
	}
	if err != nil {
		return []string{err.Error()}
	}
	return nil
}
