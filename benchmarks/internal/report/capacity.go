package report

import (
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// Capacity is like [Summary] for the table in docs/choosing.md.
func Capacity(results []bench.Result) (string, error) {
	var text strings.Builder
	text.WriteString("\n| Changes per second for each core of PostgreSQL | This library | Plain SQL |\n|---|--:|--:|\n")
	for _, row := range []struct{ title, workload string }{
		{"One caller", "path/1-caller"},
		{"25,000 users, with 64 callers on one member", "path/users"},
		{"The same callers, spread over three members", "path/users-3"},
		{"64 callers on each of three members", "path/scale-3"},
		{"64 callers on each of six members", "path/scale-6"},
	} {
		text.WriteString("| " + row.title)
		for _, contender := range []string{bench.Protocluster, "net/http + pgx"} {
			cost, err := databaseCPU(results, row.workload, contender)
			if err != nil {
				return "", err
			}
			text.WriteString(" | " + significant(1/cost.Seconds(), 2))
		}
		text.WriteString(" |\n")
	}
	return text.String() + "\n", nil
}

// databaseCPU returns the median of PostgreSQL's CPU time for one request.
func databaseCPU(results []bench.Result, workload, contender string) (time.Duration, error) {
	for _, r := range results {
		metric := slices.IndexFunc(r.Workload.Metrics, func(m bench.Metric) bool { return m.Name == "PostgreSQL's CPU per request" })
		if s, _ := r.Score(contender); r.Workload.Name == workload && metric >= 0 && len(s.Samples) > 0 {
			return time.Duration(s.Median(metric)), nil
		}
	}
	return 0, missing(workload, contender)
}
