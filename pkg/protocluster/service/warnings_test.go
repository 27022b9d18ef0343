package service

import (
	"bytes"
	"database/sql"
	"io"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestConfig_Warn(t *testing.T) {
	for _, row := range []struct {
		name string
		args []string
		env  string
		want string // "" means no warning
	}{
		{"known variable", nil, "MEMBER_LOG_LEVEL=info", ""},
		{"Kubernetes service link", nil, "MEMBER_PORT_7000_TCP_ADDR=127.0.0.1", ""},
		{"misspelled variable", nil, "MEMBER_DASHBORD_TOKEN=hunter2", "variable=MEMBER_DASHBORD_TOKEN"},
		{"trailing newline", nil, "MEMBER_DASHBOARD_TOKEN=hunter2\n", "whitespace"},
		{"padded flag", []string{"-cluster", " shop"}, "", "flag=-cluster"},
		{"unlimited gateway", []string{"-gateway", "127.0.0.1:0"}, "", "set -max-active"},
		{"unlimited API", []string{"-api", ":8080"}, "", "set -max-active"},
		{"local API", []string{"-api", "127.0.0.1:8080"}, "", ""},
		{"limited gateway", []string{"-gateway", "127.0.0.1:0", "-max-active", "10"}, "", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			name, value, _ := strings.Cut(row.env, "=")
			c, err := parse(row.args, environment(map[string]string{name: value}), io.Discard)
			require.NoError(t, err)
			var log bytes.Buffer
			logger := slog.New(slog.NewTextHandler(&log, nil))
			c.warn(logger, []string{row.env})
			c.warnExposed(logger, c.limits.apply([]cluster.Kind{{Service: grpc_health_v1.File_grpc_health_v1_health_proto.Services().Get(0)}}))
			assert.Equal(t, row.want == "", log.Len() == 0, "log: %s", &log)
			assert.Contains(t, log.String(), row.want)
			assert.NotContains(t, log.String(), "hunter2")
		})
	}
}

func TestConfig_ExplainLoopback(t *testing.T) {
	for args, want := range map[string]bool{
		"-provider=database -store=postgres://db/shop": true,
		"-provider=consul": true,
		"-provider=database -store=postgres://db/shop -address=0.0.0.0:7000 -advertise=localhost:7000": true,
		"-provider=database -store=postgres://db/shop -address=10.0.0.7:7000":                          false,
		"-provider=database -store=postgres://db/shop -advertise=10.0.0.7:7000":                        false,
		"-provider=database -store=shop.db":                                                            false,
	} {
		c, err := parse(strings.Fields(args), environment(nil), io.Discard)
		require.NoError(t, err)
		require.NoError(t, c.explainLoopback(func() error { return nil })())
		err = c.explainLoopback(func() error { return io.EOF })()
		require.ErrorIs(t, err, io.EOF)
		assert.Equal(t, want, strings.Contains(err.Error(), "-advertise"), "%s: %v", args, err)
	}
}

func TestRun_RefusesStrayText(t *testing.T) {
	for _, row := range []struct {
		setting, want string
		args          []string
	}{
		{`MEMBER_STORE="shop.db"`, `-store: the value contains '"', which is a quote`, nil},
		{`MEMBER_STORE='postgres://shop:hunter2@127.0.0.1/shop'`, "quote", nil},
		{`MEMBER_STORE="host=127.0.0.1 password=hunter2"`, "quote", nil},
		{"MEMBER_STORE=shop.db # production", "comment", nil},
		{"MEMBER_STORE=shop.db# production", "comment", nil},
		{"MEMBER_STORE=shop.db ; see docs/stores", "comment", nil},
		{"MEMBER_STORE=# shop.db", "comment", nil},
		{"MEMBER_STORE=“shop.db”", "quote", nil},
		{`MEMBER_STORE=./"shop.db"`, "quote", nil},
		{"MEMBER_STORE=shop\u200b.db", "invisible", nil},
		{"MEMBER_CLUSTER=# the name", "comment", []string{"-store=:memory:"}},
		{"MEMBER_CLUSTER=“bank”", "quote", []string{"-store=:memory:"}},
		{"MEMBER_STORE=shop.db\r", "line endings", nil},
		{"MEMBER_STORE=\ufeffshop.db", "byte-order mark", nil},
		{"\ufeffMEMBER_STORE=shop.db", "MEMBER_STORE has a byte-order mark", nil},
		{`MEMBER_CLUSTER='bank'`, `-cluster "'bank'": the value contains '\'', which is a quote`, []string{"-store=:memory:"}},
		{"MEMBER_CLUSTER=bank\t#production", "comment", []string{"-store=:memory:"}},
		{"MEMBER_NAME=m1 # the first", `-name "m1 # the first": the value contains '#'`, []string{"-store=:memory:"}},
		{`MEMBER_CONSUL_PREFIX="bank"`, "-consul-prefix", []string{"-store=:memory:"}},
		{`MEMBER_ETCD_PREFIX=bank # production`, "-etcd-prefix", []string{"-store=:memory:"}},
		{`MEMBER_KUBERNETES_NAMESPACE=bank `, "-kubernetes-namespace", []string{"-store=:memory:"}},
	} {
		t.Chdir(t.TempDir())
		name, value, _ := strings.Cut(row.setting, "=")
		c, err := parseConfig(testProgram(row.args, environment(map[string]string{name: value}), io.Discard))
		require.NoError(t, err)

		err = run(t.Context(), c, nil, io.Discard)
		require.ErrorContains(t, err, row.want, row.setting)
		assert.Regexp(t, "the value|the variable", err.Error())
		assert.NotContains(t, err.Error(), "hunter2")
		files, err := os.ReadDir(".")
		require.NoError(t, err)
		assert.Empty(t, files, row.setting)
	}
}

func TestStrayText_AcceptsOrdinaryValues(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("Ada's project #2", 0o700))
	for _, where := range []string{
		"my shop (1).db", "café.db", "Ada's project #2/shop.db", "host=db password='a #b'", " host=db", "postgres://db/shop",
	} {
		assert.NoError(t, checkStoreName(where), where)
	}
}

// Earlier releases created such databases and clusters.
func TestStrayText_AcceptsWhatExists(t *testing.T) {
	t.Chdir(t.TempDir())
	c, err := parse([]string{"-store='shop.db'", "-cluster='bank'"}, environment(nil), io.Discard)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(c.store, nil, 0o600))
	closeStore, err := c.openStore(t.Context(), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer closeStore()
	require.ErrorContains(t, c.checkNames(t.Context()), "quote")

	db, err := sql.Open("sqlite", c.store)
	require.NoError(t, err)
	defer db.Close()
	_, err = db.Exec(`INSERT INTO grain_view (cluster, version, data) VALUES (?, 1, ?)`, c.cluster, []byte("{}"))
	require.NoError(t, err)
	assert.NoError(t, c.checkNames(t.Context()))
}
