package runner

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// Price measures the cost metrics of the code that plan selects for e.
func (rn *Runner) Price(ctx context.Context, e *course.Exercise, plan *variant.Plan) (*suite.Price, error) {
	overlay, err := plan.Write(rn.course.Root)
	if err != nil {
		return nil, err
	}
	rn.term.ShowStatus("Measuring the cost of " + e.Title + "…")
	o := suite.Options{Price: true, Run: suite.OnlyPrice, Overlay: overlay}
	results, err := rn.runSuite(ctx, []*course.Exercise{e}, o)
	rn.term.EraseStatus()
	if err != nil {
		return nil, err
	}
	if err := results[0].Unjudged(); err != nil {
		return nil, err
	}
	p := results[0].Price
	if p == nil || p.Ended != suite.Passed {
		why := slices.Concat(results[0].Build, results[0].Output)
		if p != nil {
			why = append(p.Output, why...)
		}
		return nil, errors.New("cannot measure costs because the scenario failed:\n" + strings.Join(why, "\n"))
	}
	return p, nil
}
