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
		{"path/no-token", "", "HTTP: change a cart, without a token"},
		{"path/million", "", "HTTP: change one of a million carts"},
		{"path/read", "", "HTTP: read an active cart"},
		{"path/indexes", "", "HTTP: change a state with two indexes"},
		{"path/transfer", "", "HTTP: transfer between accounts"},
		{"path/large", "", "HTTP: small change to a state of 50 kB"},
		{"path/map-50kB", "", "HTTP: change to a state.Map of 50 kB"},
		{"path/map-500kB", "", "HTTP: change to a state.Map of 500 kB"},
		{"path/journal-50kB", "", "HTTP: event of a journal of 50 kB"},
		{"path/journal-500kB", "", "HTTP: event of a journal of 500 kB"},
		{"path/16-callers", "", "HTTP: change a cart, 16 callers"},
		{"path/4-callers", "", "HTTP: change a cart, 4 callers"},
		{"path/1-caller", "", "HTTP: change a cart, 1 caller"},
		{"path/users", "", "HTTP: 25,000 users"},
		{"path/users-3", "", "HTTP: 25,000 users, three members"},
		{"path/scale-3", "", "HTTP: three members, 64 callers each"},
		{"path/scale-6", "", "HTTP: six members, 64 callers each"},
		{"path/2ms", "", "HTTP: change a cart, database 2 ms away"},
		{"path/sustained", "", "HTTP: change a cart, with expiry and vacuum"},
		{"effects/key/postgres", "", "Payments with an idempotency key"},
		{"effects/transfer/postgres", "", "Transfers among 1,024 accounts"},
		{"effects/transfer-hot/postgres", "", "Transfers to one account"},
		{"effects/transfer-latency/postgres", "p50 latency", "Latency of one transfer"},
		{"local/tell/1to1", "", "Messages in one process"},
		{"cluster/request/remote/64", "", "Requests to remote virtual actors"},
		{"grains/1000000", "memory per actor", "Memory per virtual actor"},
		{"cluster/failover", "", "Failover from a new member"},
		{"cluster/request/half/1", "", "Latency of one caller, half remote"},
		{"remote/size/32768", "time per message", "Time per remote message of 32 KiB"},
		{"streams/1", "CPU per message", "Streams, one member: CPU"},
		{"streams/1", "resident memory per stream", "Streams, one member: memory"},
		{"streams/3", "CPU per message", "Streams, three members: CPU"},
		{"streams/3", "resident memory per stream", "Streams, three members: memory"},
		{"streams/3-large", "CPU per message", "The same, 10 kB messages: CPU"},
		{"streams/3-large", "resident memory per stream", "The same, 10 kB messages: memory"},
		{"features/projection", "CPU per event", "Projection: CPU per event"},
		{"features/index-page/5", "CPU per page", "Index page, 5 events each: CPU"},
		{"features/index-page/50", "CPU per page", "Index page, 50 events each: CPU"},
		{"features/replay/10000", "CPU per event", "Replay of 10,000: CPU per event"},
		{"features/replay/100000", "CPU per event", "Replay of 100,000: CPU per event"},
		{"features/map-activation", "CPU per entry", "Activation with a state.Map: CPU per entry"},
		{"features/map-page", "CPU per page", "Page of a state.Map: CPU"},
		{"features/stream", "CPU per message", "One long stream: CPU per message"},
		{"features/pubsub", "CPU per delivery", "Pub/sub: CPU per delivery"},
		{"features/schedules/300", "round trips per 1,000 schedules", "300 schedules: round trips per 1,000"},
		{"features/schedules/3000", "round trips per 1,000 schedules", "3,000 schedules: round trips per 1,000"},
		{"features/idle", "round trips per second", "Idle member: round trips per second"},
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
