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
		{"shared CA", []string{"-gateway", "127.0.0.1:0", "-max-active", "10", "-tls-cert", "cert.pem"}, "", "set -gateway-ca"},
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
