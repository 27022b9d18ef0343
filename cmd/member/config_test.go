package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
)

func environment(values map[string]string) func(string) string {
	return func(name string) string { return values[name] }
}

func TestParseConfig_FlagOverridesEnvironment(t *testing.T) {
	env := environment(map[string]string{"MEMBER_NAME": "from-env", "MEMBER_LOG_LEVEL": "debug", "MEMBER_DRAIN": "3s"})
	c, err := parseConfig([]string{"-name", "from-flag"}, env, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if c.name != "from-flag" || c.logLevel != slog.LevelDebug || c.drain != 3*time.Second {
		t.Errorf("name, log level, drain = %q, %v, %v; want from-flag, DEBUG, 3s", c.name, c.logLevel, c.drain)
	}
	if c.cluster != "workshop" || c.address != "127.0.0.1:0" || c.kinds != "user" {
		t.Errorf("cluster, address, kinds = %q, %q, %q; want the defaults", c.cluster, c.address, c.kinds)
	}
}

func TestParseConfig_Help(t *testing.T) {
	var out bytes.Buffer
	_, err := parseConfig([]string{"-help"}, environment(nil), &out)
	if !errors.Is(err, flag.ErrHelp) {
		t.Errorf("error = %v, want flag.ErrHelp", err)
	}
	for _, want := range []string{
		"-cluster", "-name", "-address", "-provider", "-bind", "-seeds", "-consul", "-consul-token-file", "-consul-prefix", "-etcd", "-etcd-password-file", "-kubernetes", "-kubernetes-namespace",
		"-lookup", "-kinds", "-log-level", "-drain", "-dashboard", "-dashboard-reports", "-dashboard-names", "-dashboard-token", "-gateway", "MEMBER_LOG_LEVEL", "CONSUL_HTTP_ADDR", "SIGTERM",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("help does not mention %s:\n%s", want, out.String())
		}
	}
}

func TestConfig_ReportsAllErrors(t *testing.T) {
	rows := []struct {
		name string
		args []string
		want []string
	}{
		{
			"unknown names", []string{"-address", "nowhere", "-provider", "zookeeper", "-lookup", "magic", "-kinds", "user, unicorn"},
			[]string{
				"host:port, such as", `unknown -provider "zookeeper"; use automanaged, consul, etcd or kubernetes`,
				`unknown -lookup "magic"; use disthash, partition or chapter4`, `unknown kind "unicorn" in -kinds; available kinds: user`,
			},
		},
		{
			"automanaged", []string{"-lookup", "partition", "-consul", "127.0.0.1:8500", "-consul-prefix", "rooms"},
			[]string{
				"-lookup partition requires a view store", "use -provider consul, etcd or kubernetes, or -lookup disthash",
				"-consul does not apply to -provider automanaged", "-consul-prefix does not apply to -provider automanaged",
			},
		},
		{
			"consul", []string{
				"-provider", "consul", "-seeds", "127.0.0.1:6330", "-consul", "ftp://127.0.0.1", "-consul-prefix", "rooms/",
				"-consul-token-file", "/nowhere/token", "-lookup", "magic",
			},
			[]string{
				"-seeds does not apply to -provider consul; remove it, or use -provider automanaged",
				"unsupported scheme ftp; use host:port", `write it as "rooms"`, "/nowhere/token", `unknown -lookup "magic"`,
			},
		},
		{
			"etcd", []string{"-provider", "etcd", "-etcd", "10.0.0.1,10.0.0.2:2379", "-etcd-user", "shop", "-kubernetes-namespace", "rooms"},
			[]string{
				`the endpoint "10.0.0.1" is neither host:port`, `the user "shop" has no password`,
				"-kubernetes-namespace does not apply to -provider etcd; remove it, or use -provider kubernetes",
			},
		},
		{
			"kubernetes", []string{"-provider", "kubernetes", "-kubernetes", "10.0.0.1:6443", "-kubernetes-token-file", "/nowhere/token", "-etcd", "x:1"},
			[]string{`"10.0.0.1:6443" is not a URL`, "/nowhere/token", "-etcd does not apply to -provider kubernetes"},
		},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			c, err := parseConfig(row.args, environment(nil), io.Discard)
			if err != nil {
				t.Fatal(err)
			}
			_, err = c.clusterConfig(t.Context())
			for _, want := range row.want {
				if !strings.Contains(fmt.Sprint(err), want) {
					t.Errorf("error does not contain %q:\n%v", want, err)
				}
			}
		})
	}
}

func TestConfig_SelectsProviderAndLookup(t *testing.T) {
	env := environment(map[string]string{"MEMBER_PROVIDER": "consul", "MEMBER_CONSUL": "127.0.0.1:8501", "MEMBER_CONSUL_PREFIX": "rooms"})
	c, err := parseConfig([]string{"-lookup", "partition"}, env, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	config, err := c.clusterConfig(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := config.Provider.(cluster.ViewStore); !ok {
		t.Errorf("provider is %T, want a cluster.ViewStore", config.Provider)
	}
	if _, ok := config.Lookup.(*partition.Lookup); !ok {
		t.Errorf("lookup is %T, want *partition.Lookup", config.Lookup)
	}
}

func TestParseConfig_InvalidEnvironmentAndArguments(t *testing.T) {
	_, err := parseConfig([]string{"start"}, environment(map[string]string{"MEMBER_DRAIN": "soon"}), io.Discard)
	if err == nil || !strings.Contains(err.Error(), `MEMBER_DRAIN="soon"`) || !strings.Contains(err.Error(), `unexpected argument "start"`) {
		t.Errorf("error = %v, want one that names MEMBER_DRAIN and the argument", err)
	}
}

// upWatcher collects log lines and calls cancel when the member logs that it is up.
type upWatcher struct {
	cancel context.CancelFunc
	lines  []map[string]any
}

func (w *upWatcher) Write(line []byte) (int, error) {
	entry := make(map[string]any)
	if err := json.Unmarshal(line, &entry); err != nil {
		return 0, err
	}
	w.lines = append(w.lines, entry)
	if entry["msg"] == "up" {
		w.cancel()
	}
	return len(line), nil
}

func TestRun_JoinsAndLeaves(t *testing.T) {
	c, err := parseConfig([]string{"-name", "m1", "-bind", "127.0.0.1:0", "-cluster", t.Name()}, environment(nil), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	log := &upWatcher{cancel: cancel}
	if err := run(ctx, c, log); err != nil {
		t.Fatal(err)
	}
	var messages []string
	joined := 0
	for _, entry := range log.lines {
		if msg := entry["msg"].(string); msg == "member joined" {
			joined++ // logged by another goroutine, so it may come before or after "up"
		} else {
			messages = append(messages, msg)
		}
		if entry["name"] != "m1" || entry["level"] == nil || entry["time"] == nil {
			t.Errorf("log line %v lacks name, level or time", entry)
		}
	}
	if got := strings.Join(messages, ", "); !strings.Contains(got, "up, draining") || !strings.HasSuffix(got, "left") {
		t.Errorf("log messages: %s; want up, draining, …, left", got)
	}
	if joined != 1 {
		t.Errorf("logged \"member joined\" %d times, want 1", joined)
	}
}

func TestRun_ReportsAllClusterConfigErrors(t *testing.T) {
	c, err := parseConfig([]string{"-cluster", "", "-address", "127.0.0.1:99999"}, environment(nil), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	err = run(t.Context(), c, io.Discard)
	if err == nil {
		t.Fatal("run succeeded with an empty cluster name and an invalid port")
	}
	for _, want := range []string{"name", "99999"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("error does not mention %s:\n%v", want, err)
		}
	}
}
