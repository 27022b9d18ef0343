package report

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

func TestBetween(t *testing.T) {
	for _, row := range []struct {
		ratios    []float64
		low, high float64
		sure      bool
	}{
		{nil, 0, 0, false},
		{[]float64{3, 1, 2, 5, 4}, 1, 5, false},                     // probability that all are on one side: 1 in 16
		{[]float64{6, 3, 1, 2, 5, 4}, 1, 6, true},                   // 1 in 32
		{[]float64{8, 7, 6, 5, 4, 3, 2, 1}, 1, 8, true},             // seven of eight would be 7%
		{[]float64{9, 8, 7, 6, 5, 4, 3, 2, 1}, 2, 8, true},          // 3.9%
		{[]float64{10, 9, 8, 7, 6, 5, 4, 3, 2, 1}, 2, 9, true},      // 2.1%
		{[]float64{1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 9}, 1, 1, true}, // one outlier
	} {
		low, high, sure := between(row.ratios)
		assert.Equal(t, []any{row.low, row.high, row.sure}, []any{low, high, sure}, "%v", row.ratios)
	}
}

func TestChanges(t *testing.T) {
	samples := func(values ...float64) (all []bench.Sample) {
		for _, v := range values {
			all = append(all, bench.Sample{v, 100})
		}
		return all
	}
	of := func(title string, lessBetter bool, now, before []bench.Sample) bench.Result {
		return bench.Result{
			Workload: bench.Workload{Title: title, Slices: 2, Metrics: []bench.Metric{{Unit: "/s", LessBetter: lessBetter}, {Name: "bytes", Unit: "B"}}},
			Scores:   []bench.Score{{Name: Now, Samples: now}, {Name: Before, Samples: before}},
		}
	}
	steady := samples(10, 10, 10, 10, 10, 10, 10, 10, 10, 10, 10, 10)
	faster := samples(12, 12, 11, 11, 12, 12, 13, 13, 12, 12, 12, 12)
	noisy := samples(12, 12, 11, 11, 12, 12, 13, 13, 12, 12, 9, 9) // one pair of processes was slower
	var out strings.Builder
	require.NoError(t, Changes(&out, []bench.Result{
		of("rate", false, faster, steady), of("time", true, faster, steady), of("noise", false, noisy, steady), of("few", false, faster[:4], steady),
	}))
	var verdicts []string
	for line := range strings.Lines(out.String()) {
		switch fields := strings.Fields(line); {
		case strings.HasPrefix(line, "few"):
			assert.True(t, strings.HasSuffix(strings.TrimSpace(line), "×  needs 6 rounds"), "two rounds give no interval: %s", line)
		case !strings.Contains(line, ": bytes"):
			verdicts = append(verdicts, fields[0]+" "+fields[len(fields)-1])
		default:
			assert.Equal(t, "1.00", fields[len(fields)-1], "equal values should not be reported as a change: %s", line)
		}
	}
	assert.Equal(t, []string{"Workload CI", "rate better", "time WORSE", "noise 1.30"}, verdicts, out.String())
}
