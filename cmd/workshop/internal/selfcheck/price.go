package selfcheck

import (
	"context"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// build identifies a correct solution: the reference solution or an alternative.
type build struct {
	of   *course.Exercise
	name string // "" for the reference solution
}

func (b build) String() string {
	if b.name == "" {
		return b.of.ID + ": the solution"
	}
	return b.of.ID + ": alternative solution " + b.name
}

// addTo adds b to plan in place of the learner's code.
func (b build) addTo(plan *variant.Plan) error {
	if b.name == "" {
		return plan.Solution(b.of)
	}
	return plan.Right(b.of, b.name)
}

// count records a solution's cost metrics, if the run measured them.
func (p *Checker) count(b build, r *suite.Result) {
	if p.counted == nil {
		p.counted = make(map[build]*suite.Price)
	}
	if r.Price != nil {
		p.counted[b] = r.Price
	}
}

const (
	maxCosts      = 3   // maximum number of metrics per exercise
	maxNameLength = 34  // maximum length of a metric's name, so that the table fits in 60 columns
	noticeable    = 1.1 // ratio to the reference solution that counts as more expensive
)

// prices checks that the cost of every correct solution can be measured. In at least half
// of the exercises, an alternative must cost noticeably more than the reference solution,
// so that the metrics teach something.
func (p *Checker) prices(ctx context.Context) (Result, error) {
	var f Result
	builds, err := p.countAll(ctx)
	if err != nil {
		return f, err
	}
	tags, costlier := map[*course.Exercise]bool{}, map[*course.Exercise]bool{}
	for _, b := range builds {
		tags[b.of] = true
		price, reference := p.counted[b], p.counted[build{b.of, ""}]
		if problem := costProblem(price, reference); problem != "" {
			f.problem("%v %s", b, problem)
			continue
		}
		for i, c := range price.Costs {
			if float64(c.Is) > noticeable*float64(reference.Costs[i].Is) {
				costlier[b.of] = true
			}
		}
	}
	if all := p.Sample.OneIn <= 1 && len(p.Exercises)+len(p.judged) == len(p.Course.Exercises()); all && 2*len(costlier) < len(tags) {
		f.problem("an alternative solution costs more than the reference in %d of %s, want at least half",
			len(costlier), plural(len(tags), "exercise"))
	}
	f.Summary = fmt.Sprintf("stable costs for %s in %s%s; an alternative costs more than the reference in %d",
		plural(len(builds), "solution"), plural(len(tags), "exercise"), p.Sample.suffix(), len(costlier))
	return f, nil
}

// countAll measures the cost of every sampled correct solution that an earlier check has
// not already measured. Each run covers one solution per exercise.
func (p *Checker) countAll(ctx context.Context) (all []build, err error) {
	for round := 0; ; round++ {
		plan, more := new(variant.Plan), false
		var exercises []*course.Exercise
		names := map[*course.Exercise]string{}
		for _, e := range p.written() {
			alternatives, err := e.Alternatives()
			if err != nil {
				return nil, err
			}
			alternatives = append([]string{""}, alternatives...)
			if !e.HasCostMetrics() || round >= len(alternatives) {
				continue
			}
			more = true
			if round > 0 && !p.Sample.hasIndex(round-1) {
				continue
			}
			b := build{e, alternatives[round]}
			all = append(all, b)
			if p.counted[b] == nil {
				exercises, names[e] = append(exercises, e), b.name
				if err := b.addTo(plan); err != nil {
					return nil, err
				}
			}
		}
		if !more {
			return all, nil
		}
		results, err := p.run(ctx, plan, exercises, suite.Options{Price: true, Run: suite.OnlyPrice})
		if err != nil {
			return nil, err
		}
		for _, r := range results {
			if r.Price == nil {
				r.Price = &suite.Price{Ended: r.Ended, Output: append(r.Build, r.Output...)}
			}
			p.count(build{r.Exercise, names[r.Exercise]}, r)
		}
	}
}

// costProblem compares p with the reference solution's metrics and returns what is wrong with
// it, or "".
func costProblem(p, reference *suite.Price) string {
	switch {
	case p.Ended != suite.Passed:
		return "could not be measured: " + strings.TrimSpace(strings.Join(p.Output, "\n"))
	case p.Nondeterministic:
		return "has a cost that varies between runs; look for randomness or dependence on goroutine scheduling in the scenario"
	case len(p.Costs) == 0 || len(p.Costs) > maxCosts || p.Scenario == "":
		return fmt.Sprintf("reports %s for the scenario %q, want 1 to %d and a description of the scenario",
			plural(len(p.Costs), "cost"), p.Scenario, maxCosts)
	case len(p.Costs) != len(reference.Costs):
		return "reports different metrics from the reference solution"
	}
	for i, c := range p.Costs {
		switch {
		case c.What != reference.Costs[i].What || c.Least != reference.Costs[i].Least:
			return fmt.Sprintf("reports the metric %q where the reference solution reports %q, or has a different "+
				"minimum", c.What, reference.Costs[i].What)
		case c.Is < c.Least:
			return fmt.Sprintf("costs %d %s, which is below the stated minimum of %d", c.Is, c.What, c.Least)
		case c.Why == "" || len(c.What) > maxNameLength:
			return fmt.Sprintf("reports the metric %q, want a name of at most %d characters and a reason for the "+
				"minimum", c.What, maxNameLength)
		}
	}
	return ""
}
