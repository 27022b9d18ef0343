package main

import (
	"context"
	"errors"
	"io"
	"os"
	"strconv"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/isolate"
	"github.com/protocluster/workshop/benchmarks/internal/report"
)

// compare alternates between this build and the build named by -against, and reports
// which differences are statistically significant.
func compare(ctx context.Context, chosen []bench.Workload, f *flags, out io.Writer) error {
	if f.page != "" {
		return errors.New("benchmarks: -write and -against cannot be used together")
	}
	var results []bench.Result
	for _, w := range chosen {
		if w.Contenders[0].Name != bench.Protocluster {
			continue
		}
		if ctx.Err() == nil {
			results = append(results, bench.Run(ctx, versions(w, f), f.options))
		}
	}
	return errors.Join(report.Changes(out, results), failures(results))
}

// versions returns w with two contenders: this library in this build, and in the other
// build.
func versions(w bench.Workload, f *flags) bench.Workload {
	args := []string{w.Name, bench.Protocluster, strconv.FormatBool(f.quick)}
	w.Contenders = []bench.Contender{
		isolate.Contender(os.Args[0], report.Now, args...),
		isolate.Contender(f.against, report.Before, args...),
	}
	if !f.quick && w.MaxRounds == 0 {
		w.Slices = max(w.Slices, 2) // use new processes for each round
	}
	return w
}
