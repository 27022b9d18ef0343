package service

import (
	"bytes"
	"io"
	"log/slog"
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
