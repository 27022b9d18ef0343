//go:build integration

package monitor_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/servers"
	"github.com/protocluster/workshop/pkg/protocluster/monitor"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const scrapeEvery = 15 * time.Second

// scrapes records the metrics of a cluster in virtual time, so that promtool can evaluate the alert rules for them.
type scrapes struct {
	promtool string
	handlers map[*testkit.Node]http.Handler
	series   map[string][]string // the value at each scrape, in promtool's notation
	count    int
}

func newScrapes(t *testing.T) *scrapes {
	t.Helper()
	promtool, err := servers.Find("promtool")
	if err != nil && os.Getenv("CI") != "true" {
		t.Skip("promtool not found; run make prometheus")
	}
	require.NoError(t, err)
	return &scrapes{promtool: promtool, handlers: make(map[*testkit.Node]http.Handler), series: make(map[string][]string)}
}

// collect scrapes the members for the given time. Like Prometheus, it marks a series as stale once it is gone.
func (s *scrapes) collect(t *testing.T, c *testkit.Cluster, d time.Duration) {
	t.Helper()
	for range d / scrapeEvery {
		testkit.Advance(scrapeEvery)
		for _, n := range c.Nodes() {
			s.scrape(t, n)
		}
		s.count++
		for name, values := range s.series {
			if len(values) < s.count {
				s.series[name] = append(values, "stale")
			}
		}
	}
}

func (s *scrapes) scrape(t *testing.T, n *testkit.Node) {
	t.Helper()
	if s.handlers[n] == nil {
		s.handlers[n] = monitor.Handler(n.Cluster, monitor.Config{})
	}
	response := httptest.NewRecorder()
	s.handlers[n].ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	require.Equal(t, http.StatusOK, response.Code, response.Body.String())
	for line := range strings.Lines(response.Body.String()) {
		if !strings.HasPrefix(line, "protocluster_") {
			continue
		}
		end := strings.LastIndexByte(line, ' ')
		series, value := line[:end], strings.TrimSpace(line[end:])
		name, labels, _ := strings.Cut(strings.TrimSuffix(series, "}"), "{")
		series = fmt.Sprintf(`%s{job="shop",instance="%p",%s}`, name, n, labels)
		for len(s.series[series]) < s.count {
			s.series[series] = append(s.series[series], "_")
		}
		s.series[series] = append(s.series[series], value)
	}
}

// wantAlerts checks that query selects only the alerts with the given labels at the last scrape.
func (s *scrapes) wantAlerts(t *testing.T, query string, labels ...string) {
	t.Helper()
	type object = map[string]any
	var input, want []object
	for _, l := range labels {
		want = append(want, object{"labels": l, "value": 1})
	}
	for name, values := range s.series {
		input = append(input, object{"series": name, "values": strings.Join(values, " ")})
	}
	rules, err := filepath.Abs("../../../deploy/prometheus/alerts.yml")
	require.NoError(t, err)
	require.FileExists(t, rules) // the test cache doesn't see the files that promtool reads
	text, err := json.Marshal(object{"rule_files": []string{rules}, "evaluation_interval": scrapeEvery.String(), "tests": []object{{
		"interval": scrapeEvery.String(), "input_series": input,
		"promql_expr_test": []object{{"expr": "count by (alertname, kind, work) (" + query + ")",
			"eval_time": (time.Duration(s.count-1) * scrapeEvery).String(), "exp_samples": want}},
	}}})
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "test.yml")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	output, err := exec.CommandContext(t.Context(), s.promtool, "test", "rules", file).CombinedOutput() //nolint:gosec // the test's own tool
	require.NoError(t, err, "%s", output)
}
