package report

import (
	"slices"
	"strings"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// columns are the headings of every Table.
var columns = Row{"Workload", "protocluster", "protoactor-go", "Ratio", "Others (ratio)"}

// A Row holds the cells of one table row.
type Row []string

// A Table holds metrics whose ratios all improve in the same direction.
type Table struct {
	Title string
	Rows  []Row
}

// Tables returns one row for each metric of each result, split into a table in which
// higher is better and one in which lower is better. It omits empty tables.
func Tables(results []bench.Result) []Table {
	tables := []Table{{Title: "Throughput (higher is better)"}, {Title: "Latency, memory and cost (lower is better)"}}
	for _, r := range results {
		for metric, m := range r.Workload.Metrics {
			t := &tables[0]
			if m.LessBetter {
				t = &tables[1]
			}
			t.Rows = append(t.Rows, metricRow(r, metric))
		}
	}
	return slices.DeleteFunc(tables, func(t Table) bool { return len(t.Rows) == 0 })
}

func metricRow(r bench.Result, metric int) Row {
	m := r.Workload.Metrics[metric]
	ours, theirs, ratio, others := "", "", "", []string(nil)
	for i, s := range r.Scores {
		switch {
		case i == 0:
			ours = cell(s, metric, m.Unit)
		case s.Name == bench.ProtoActor:
			theirs, ratio = cell(s, metric, m.Unit), ratioTo(r, s, metric)
		default:
			others = append(others, comparison(r, s, metric))
		}
	}
	return Row{label(r.Workload, m), ours, theirs, ratio, strings.Join(others, ", ")}
}

// comparison returns another contender's name, result and ratio.
func comparison(r bench.Result, s bench.Score, metric int) string {
	return s.Name + " " + cell(s, metric, r.Workload.Metrics[metric].Unit) + " (" + ratioTo(r, s, metric) + ")"
}

// label returns the row label of a workload's metric.
func label(w bench.Workload, m bench.Metric) string {
	if m.Name == "" {
		return w.Title
	}
	return w.Title + ": " + m.Name
}

func cell(s bench.Score, metric int, unit string) string {
	if s.Err != nil || len(s.Samples) == 0 {
		return "no result"
	}
	return Value(s.Median(metric), unit)
}

func ratioTo(r bench.Result, s bench.Score, metric int) string {
	first := r.Scores[0]
	if first.Err != nil || s.Err != nil || Value(s.Median(metric), r.Workload.Metrics[metric].Unit) == "0.00" {
		return "–"
	}
	return Ratio(first.Ratio(s, metric))
}
