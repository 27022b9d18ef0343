package report_test

import (
	"errors"
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/report"
)

var update = flag.Bool("update", false, "rewrite the figures in the project's README, docs/choosing.md and benchmarks/RESULTS.md")

// Run this test with -count=1. The test cache doesn't notice changes to files outside this module.
func TestSummary_IsCurrent(t *testing.T) {
	checkCurrent(t, "README.md", report.Summary)
	checkCurrent(t, "docs/choosing.md", report.Capacity)
	checkCurrent(t, "benchmarks/RESULTS.md", report.Full)
}

func checkCurrent(t *testing.T, name string, generate func([]bench.Result) (string, error)) {
	t.Helper()
	page := "../../../" + name
	results, err := bench.Archived("../../../docs/benchmarks.json")
	require.NoError(t, err)
	summary, err := generate(results)
	require.NoError(t, err)
	before, after, err := report.Around(page)
	require.NoError(t, err)
	want := before + summary + after
	if *update {
		require.NoError(t, os.WriteFile(page, []byte(want), 0o600))
	}
	got, err := os.ReadFile(page)
	require.NoError(t, err)
	if string(got) != want {
		t.Errorf("the figures in %s are out of date; run go test -C benchmarks ./internal/report -update", name)
	}
}

func TestSummary_RequiresEveryFigure(t *testing.T) {
	_, err := report.Summary(nil)
	assert.ErrorContains(t, err, "path/change has no result for protocluster")
}

func TestFull_HasEveryMetric(t *testing.T) {
	got, err := report.Full([]bench.Result{{
		Workload: bench.Workload{Name: "local/tell/1to1", Title: "tell",
			Metrics: []bench.Metric{{Unit: "/s"}, {Name: "bytes", Unit: "B", LessBetter: true}}},
		Scores: []bench.Score{{Name: bench.Protocluster, Samples: []bench.Sample{{200, 8}}},
			{Name: bench.ProtoActor, Err: errors.New("lost | one\nand more")}},
	}})
	require.NoError(t, err)
	higher, lower, _ := strings.Cut(got, "(lower is better)")
	assert.Contains(t, higher, "| tell | 200 /s | no result | – |  |")
	assert.Contains(t, lower, "| tell: bytes | 8.00 B | no result | – |  |")

	_, err = report.Full(nil)
	assert.ErrorContains(t, err, "make bench")
}
