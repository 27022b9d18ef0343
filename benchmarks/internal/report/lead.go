package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// A lead is a metric that is shown first, because readers choose a library by it.
type lead struct {
	workload, metric string
	caption          string // in the chart, where the workload's title is too long
}

func leads() []lead {
	return []lead{
		{"path/change", "", "HTTP: change an active cart"},
		{"path/read", "", "HTTP: read an active cart"},
		{"path/large", "", "HTTP: small change to a state of 50 kB"},
		{"path/map-50kB", "", "HTTP: change to a state.Map of 50 kB"},
		{"path/1-caller", "", "HTTP: change a cart, 1 caller"},
		{"path/users-3", "", "HTTP: 25,000 users, three members"},
		{"effects/key/postgres", "", "Payments with an idempotency key"},
		{"effects/transfer-hot/postgres", "", "Transfers to one account"},
		{"effects/transfer-latency/postgres", "p50 latency", "Latency of one transfer"},
		{"local/tell/1to1", "", "Messages in one process"},
		{"cluster/request/remote/64", "", "Requests to remote virtual actors"},
		{"cluster/failover", "", "Failover from a new member"},
		{"streams/3", "CPU per message", "Streams, three members: CPU"},
		{"features/pubsub", "CPU per delivery", "Pub/sub: CPU per delivery"},
	}
}

func (l lead) is(w bench.Workload, m bench.Metric) bool {
	return l.workload == w.Name && l.metric == m.Name
}

// A leadResult is the result of a lead.
type leadResult struct {
	bench.Result

	metric  int
	caption string
}

// leadResults returns the leads that have a result, in their own order.
func leadResults(results []bench.Result) (found []leadResult) {
	for _, l := range leads() {
		for _, r := range results {
			if i := slices.IndexFunc(r.Workload.Metrics, func(m bench.Metric) bool { return l.is(r.Workload, m) }); i >= 0 {
				found = append(found, leadResult{r, i, l.caption})
			}
		}
	}
	return found
}

// leadColumns are the headings of the rows that leadRow returns.
var leadColumns = Row{"Workload", "protocluster", "Others (ratio)"}

func leadRow(r leadResult) Row {
	m := r.Workload.Metrics[r.metric]
	var others []string
	for _, s := range r.Scores[1:] {
		others = append(others, comparison(r.Result, s, r.metric)+r.spread(s))
	}
	ours := r.Scores[0]
	return Row{label(r.Workload, m) + direction(m), cell(ours, r.metric, m.Unit) + r.spread(ours), strings.Join(others, "<br>")}
}

// spread returns the range of the medians of s's rounds, or "" unless each round had its own processes.
func (r leadResult) spread(s bench.Score) string {
	hasSeparateRounds := r.Workload.Slices > 1 && len(s.Samples) > r.Workload.Slices
	if s.Err != nil || !hasSeparateRounds {
		return ""
	}
	var medians []float64
	for round := range slices.Chunk(s.Samples, r.Workload.Slices) {
		medians = append(medians, bench.Score{Samples: round}.Median(r.metric))
	}
	unit := r.Workload.Metrics[r.metric].Unit
	return fmt.Sprintf(", range %s to %s", Value(slices.Min(medians), unit), Value(slices.Max(medians), unit))
}

func direction(m bench.Metric) string {
	if m.LessBetter {
		return " (lower is better)"
	}
	return ""
}
