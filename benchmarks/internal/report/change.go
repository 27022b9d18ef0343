package report

import (
	"fmt"
	"io"
	"slices"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// The contender names in a comparison of two versions.
const (
	Now    = "now"
	Before = "before"
)

// Changes prints the ratio of the first contender to the second for each metric, and
// marks the statistically significant differences.
func Changes(w io.Writer, results []bench.Result) error {
	rows := []Row{{"Workload", "Before", "Now", "Ratio", "95% CI", ""}}
	for _, r := range results {
		for metric, m := range r.Workload.Metrics {
			now, before := r.Scores[0], r.Scores[1]
			row := Row{label(r.Workload, m), cell(before, metric, m.Unit), cell(now, metric, m.Unit), ratioTo(r, before, metric), "", ""}
			if row[3] != "–" {
				row[4] = "needs 6 rounds"
				if low, high, sure := between(rounds(now, before, metric, max(r.Workload.Slices, 1))); sure {
					row[4], row[5] = fmt.Sprintf("%s to %s", plain(low), plain(high)), verdict(low, high, m.LessBetter)
				}
			}
			rows = append(rows, row)
		}
	}
	return align(w, rows)
}

// rounds returns one ratio per pair of processes. The runs of one process are not
// independent, because its memory layout affects all of them alike.
func rounds(now, before bench.Score, metric, runs int) []float64 {
	var ratios []float64
	for first := 0; first+runs <= min(len(now.Samples), len(before.Samples)); first += runs {
		one, other := now, before
		one.Samples, other.Samples = now.Samples[first:first+runs], before.Samples[first:first+runs]
		ratios = append(ratios, one.Ratio(other, metric))
	}
	return ratios
}

// between returns a distribution-free 95% confidence interval for the median of ratios,
// based on the sign test. sure is false if there are fewer than six ratios.
func between(ratios []float64) (low, high float64, sure bool) {
	sorted := slices.Sorted(slices.Values(ratios))
	n := len(sorted)
	if n == 0 {
		return 0, 0, false
	}
	// outside is the probability that more than n-k of the n ratios fall on one side of
	// the median.
	k, term, outside := 0, 1.0, 0.0
	for range n {
		term /= 2
	}
	for k < n/2 && outside+2*term <= 0.05 {
		outside += 2 * term
		term *= float64(n-k) / float64(k+1)
		k++
	}
	if k == 0 {
		return sorted[0], sorted[n-1], false
	}
	return sorted[k-1], sorted[n-k], true
}

// small is the largest relative difference that is considered negligible.
const small = 0.01

func verdict(low, high float64, lessBetter bool) string {
	switch {
	case low <= 1+small && high >= 1-small:
		return ""
	case high < 1 == lessBetter:
		return "better"
	}
	return "WORSE"
}
