package report_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/report"
)

func TestValue(t *testing.T) {
	for _, row := range []struct {
		v          float64
		unit, want string
	}{
		{7_724_000, "/s", "7.72 M/s"}, {240_000, "/s", "240 k/s"}, {999, "/s", "999 /s"},
		{4030, "ns", "4.03 µs"}, {1.17e9, "ns", "1.17 s"}, {3e12, "ns", "3,000 s"},
		{675, "B", "675 B"}, {2048, "B", "2.00 KiB"}, {0, "", "0.00"}, {1234567, "", "1,234,567"}, {-1234, "", "-1,234"}, {9.996, "", "10.0"},
	} {
		if got := report.Value(row.v, row.unit); got != row.want {
			t.Errorf("Value(%v, %q) = %q, want %q", row.v, row.unit, got, row.want)
		}
	}
}

func TestTables_SeparatesHigherFromLowerIsBetter(t *testing.T) {
	of := func(name string, v float64) bench.Score {
		return bench.Score{Name: name, Samples: []bench.Sample{{v, v}}}
	}
	result := bench.Result{
		Workload: bench.Workload{Title: "tell", Metrics: []bench.Metric{
			{Unit: "/s"},
			{Name: "bytes", Unit: "B", LessBetter: true},
		}},
		Scores: []bench.Score{of(bench.Protocluster, 400), of(bench.ProtoActor, 200), of("channel", 500), {Name: "pool", Err: errors.New("lost one")}},
	}
	want := []report.Row{
		{"tell", "400 /s", "200 /s", "2.00 ×", "channel 500 /s (0.80 ×), pool no result (–)"},
		{"tell: bytes", "400 B", "200 B", "2.00 ×", "channel 500 B (0.80 ×), pool no result (–)"},
	}
	got := report.Tables([]bench.Result{result})
	if len(got) != 2 || !strings.Contains(got[0].Title, "higher is better") || !strings.Contains(got[1].Title, "lower is better") {
		t.Fatalf("tables = %q, want one where higher is better and one where lower is better", got)
	}
	for i, table := range got {
		if !slices.EqualFunc(table.Rows, want[i:i+1], slices.Equal) {
			t.Errorf("%s: rows = %q, want %q", table.Title, table.Rows, want[i:i+1])
		}
	}
	var text strings.Builder
	if err := report.Text(&text, got); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(text.String()), "\n")
	if len(lines) != 7 || !strings.HasPrefix(lines[2], "tell      400 /s        200 /s") ||
		!strings.HasPrefix(lines[6], "tell: bytes  400 B         200 B") {
		t.Errorf("text = %q, want two aligned tables", lines)
	}
}

func TestMeasured_Write(t *testing.T) {
	page := filepath.Join(t.TempDir(), "page.md")
	text := "# Mine\n\n" + report.Begin + "\nold\n" + report.End + "\n\n## Mine too\n"
	if err := os.WriteFile(page, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	result := bench.Result{
		Workload: bench.Workload{Title: "tell", Metrics: []bench.Metric{{Unit: "/s"}}},
		Scores: []bench.Score{{Name: bench.Protocluster, Samples: []bench.Sample{{300}, {100}, {200}}},
			{Name: bench.ProtoActor, Err: errors.New("lost | one\nand more")}},
	}
	result.Date = "2026-05-04"
	later := result
	later.Date, later.Workload.Name, later.Workload.Title = "2026-06-01", "path/read", "ask"
	m := report.Measured{Results: []bench.Result{later, result, result}, Picture: "page.svg",
		Machine: "a machine", Versions: []string{"go1", "peer v2"}}
	for range 2 { // the second Write must find the markers again
		if err := m.Write(page); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"# Mine\n", "## Mine too\n", "Measured between 4 May 2026 and 1 June 2026, in 3 rounds, on a machine.\nVersions: go1, peer v2.",
		"| ask | 200 /s | protoactor-go no result (–) |", "](page.svg)"} {
		if strings.Count(string(got), want) != 1 {
			t.Errorf("found %d occurrences of %q, want 1:\n%s", strings.Count(string(got), want), want, got)
		}
	}
	if strings.Contains(string(got), "old") {
		t.Error("the page still contains the old results")
	}
}

func TestMeasured_WriteRequiresMarkers(t *testing.T) {
	page := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(page, []byte("# Mine\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := (report.Measured{}).Write(page); err == nil {
		t.Error("Write succeeded on a page without markers")
	}
}

func TestMeasured_LeadsWithChosenRows(t *testing.T) {
	page := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(page, []byte(report.Begin+"\n"+report.End), 0o600); err != nil {
		t.Fatal(err)
	}
	results := []bench.Result{{
		Workload: bench.Workload{Name: "local/tell/1to1", Title: "tell", Metrics: []bench.Metric{{Unit: "/s"}, {Name: "bytes", Unit: "B"}}},
		Scores: []bench.Score{{Name: bench.Protocluster, Samples: []bench.Sample{{300, 8}}},
			{Name: "River", Samples: []bench.Sample{{100, 4}}}, {Name: "DBOS", Err: errors.New("lost one")}},
	}}
	if err := (report.Measured{Results: results, Chart: "summary.svg"}).Write(page); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	first, rest, _ := strings.Cut(string(got), "Measured on")
	if !strings.Contains(first, "](summary.svg)") || !strings.Contains(first, "| tell | 300 /s | River 100 /s (3.00 ×)<br>DBOS no result (–) |") ||
		strings.Contains(rest, "| tell |") || strings.Contains(string(got), "| tell: bytes |") {
		t.Errorf("want the chart and the throughput first, and no other rows:\n%s", got)
	}
	var chart strings.Builder
	if err := report.Chart(&chart, results); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{">300 /s<", ">River<", ">no result<"} {
		if !strings.Contains(chart.String(), want) {
			t.Errorf("the chart lacks %q", want)
		}
	}
}

func TestMeasured_DescribesArchivedRounds(t *testing.T) {
	dir := t.TempDir()
	page := filepath.Join(dir, "page.md")
	require.NoError(t, os.WriteFile(page, []byte(report.Begin+"\n"+report.End), 0o600))
	metrics := []bench.Metric{{Unit: "/s"}}
	scores := []bench.Score{{Name: bench.Protocluster, Samples: []bench.Sample{{100}, {300}, {800}, {600}, {400}, {400}}}}
	results, err := bench.Archive(filepath.Join(dir, "page.json"), []bench.Result{
		{Workload: bench.Workload{Name: "local/tell/1to1", Title: "separate", Metrics: metrics, Slices: 2}, Scores: scores},
		{Workload: bench.Workload{Name: "path/read", Title: "together", Metrics: metrics}, Scores: scores},
	}, nil)
	require.NoError(t, err)
	require.NoError(t, report.Measured{Results: results}.Write(page))
	got, err := os.ReadFile(page)
	require.NoError(t, err)
	assert.Contains(t, string(got), "| separate | 400 /s, range 200 /s to 700 /s |")
	assert.Contains(t, string(got), "| together | 400 /s |")
	assert.Contains(t, string(got), "in 3 to 6 rounds, depending on the row")
}
