//go:build integration

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

const rules = "../../deploy/prometheus/"

// tool returns the path of a Prometheus program, looking in PATH and then in .bin, where
// "make prometheus" installs it. If the program is missing, the test is skipped, or fails
// when CI is "true".
func tool(t *testing.T, name string) string {
	t.Helper()
	program, err := exec.LookPath(name)
	if err != nil {
		program, err = filepath.Abs("../../.bin/" + name)
		require.NoError(t, err)
		if _, err = os.Stat(program); err != nil {
			skip := t.Skipf
			if os.Getenv("CI") == "true" {
				skip = t.Fatalf
			}
			skip("%s not found; run make prometheus, or install the Debian package prometheus", name)
		}
	}
	return program
}

func TestAlerts_Promtool(t *testing.T) {
	promtool := tool(t, "promtool")
	for _, args := range [][]string{{"check", "config", rules + "prometheus.yml"}, {"test", "rules", rules + "alerts_test.yml"}} {
		output, err := exec.CommandContext(t.Context(), promtool, args...).CombinedOutput()
		require.NoError(t, err, "%s", output)
	}
}

// watch starts a Prometheus server that scrapes members every second and evaluates the
// alert rules in /deploy.
func watch(t *testing.T, address string, members []string) {
	t.Helper()
	dir := t.TempDir()
	alerts, err := filepath.Abs(rules + "alerts.yml")
	require.NoError(t, err)
	config := fmt.Sprintf("global: {scrape_interval: 1s, evaluation_interval: 1s}\nrule_files: [%q]\n"+
		"scrape_configs:\n  - job_name: bank\n    static_configs: [{targets: [%s]}]\n", alerts, strings.Join(members, ", "))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o600))
	processtest.Start(t, exec.Command(tool(t, "prometheus"), "--config.file="+filepath.Join(dir, "prometheus.yml"),
		"--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address))
}

// query runs a Prometheus query and returns the value of each series, keyed by the given
// label.
func query(ctx context.Context, address, query, label string) map[string]string {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/api/v1/query", nil)
	if err != nil {
		return nil
	}
	q := request.URL.Query()
	q.Set("query", query)
	request.URL.RawQuery = q.Encode()
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil // the server has not started yet
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	var answer struct {
		Data struct {
			Result []struct {
				Metric map[string]string
				Value  []any
			}
		}
	}
	if json.Unmarshal(text, &answer) != nil {
		return nil
	}
	values := make(map[string]string)
	for _, r := range answer.Data.Result {
		values[r.Metric[label]] = fmt.Sprint(r.Value[1])
	}
	return values
}

// A real Prometheus server raises alerts when a lease expires, a member dies and Consul
// goes down, and none before that.
func TestAlerts_FireOnFailures(t *testing.T) {
	tool(t, "prometheus")
	program := processtest.Build(t, checkout, "./cmd/member")
	consul := consultest.Start(t, consultest.Config{})
	free, err := ports.Free(t.Context(), 4)
	require.NoError(t, err)
	at := func(i int) string { return fmt.Sprint("127.0.0.1:", free[i]) }
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()

	var members []*process
	for i := range 3 {
		m := launch(t, fmt.Sprint("m", i+1), program, "-provider", "consul", "-consul", consul.Address, "-lookup", "partition", "-http", at(i))
		m.awaitLog(ctx, "up")
		members = append(members, m)
	}
	watch(t, at(3), []string{at(0), at(1), at(2)})
	await := func(what string, is func() bool) {
		t.Helper()
		for !is() {
			select {
			case <-time.After(200 * time.Millisecond):
			case <-ctx.Done():
				require.FailNow(t, "timed out", "waiting until %s; alerts: %v", what, query(context.WithoutCancel(ctx), at(3), `ALERTS`, "alertname"))
			}
		}
	}
	firing := func() map[string]string { return query(ctx, at(3), `ALERTS{alertstate="firing"}`, "alertname") }
	fires := func(alert string) {
		t.Helper()
		await(alert+" fires", func() bool { return firing()[alert] != "" })
	}
	await("Prometheus has scraped each member three times", func() bool {
		seen := query(ctx, at(3), `count_over_time(protocluster_ready[1m]) >= 3`, "instance")
		return len(seen) == len(members)
	})
	require.Empty(t, firing(), "alerts are firing for a healthy cluster")

	for _, m := range members[1:] { // m1 loses its majority, and so its lease
		require.NoError(t, m.Pause())
	}
	<-time.After(3 * time.Second)
	for _, m := range members[1:] {
		require.NoError(t, m.Resume())
	}
	fires("ProtoclusterLeaseLapsed")
	await("all members are ready again", func() bool { return len(query(ctx, at(3), `protocluster_ready == 1`, "instance")) == len(members) })
	require.NotContains(t, firing(), "ProtoclusterStoreOut")

	members[2].Kill()
	fires("ProtoclusterMemberLost")
	consul.Kill()
	fires("ProtoclusterStoreOut")
}
