package selfcheck

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// defaultTraceRuns is the default number of runs whose traces are compared.
const defaultTraceRuns = 20

// traces checks that a seed produces the same trace on every run, optionally under CPU
// load.
func (p *Checker) traces(ctx context.Context) (Result, error) {
	var f Result
	plan, err := planFor(p.Course, every)
	if err != nil {
		return f, err
	}
	if p.Load {
		defer burn(2 * runtime.NumCPU())()
	}
	times := p.Traces
	if times <= 0 {
		times = defaultTraceRuns
	}
	traces, often := 0, times
	for _, group := range [][]*course.Exercise{p.independent(), slices.DeleteFunc(labs(p.Exercises), (*course.Exercise).IsStage)} {
		results, err := p.run(ctx, plan, group, suite.Options{Seed: 1, Count: times})
		if err != nil {
			return f, err
		}
		for _, r := range results {
			traces += checkDeterminism(r, &f)
		}
		times = max(times/10, 2) // labs run entire clusters, so repeat them less often
	}
	f.Summary = fmt.Sprintf("identical in %d of %d runs: %s", often, often, plural(traces, "trace"))
	return f, nil
}

// checkDeterminism reports tests whose traces differed between runs, and returns the number of
// traces.
func checkDeterminism(r *suite.Result, f *Result) (traces int) {
	for _, t := range r.Tests {
		if t.Trace != "" {
			traces++
		}
		if t.Nondeterministic {
			f.problem("%s: %s produced different traces for the same seed; look for randomness or dependence on goroutine scheduling",
				r.Exercise.ID, t.Name)
		}
	}
	return traces
}

// burn keeps n goroutines busy until the returned function is called.
func burn(n int) (stop func()) {
	done := make(chan struct{})
	var busy sync.WaitGroup
	for range n {
		busy.Go(func() {
			for x := uint64(1); ; x = x*6364136223846793005 + 1 {
				select {
				case <-done:
					return
				default:
				}
			}
		})
	}
	return func() { close(done); busy.Wait() }
}
