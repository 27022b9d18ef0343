//go:build integration

package gateway_test

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// nginxConfig has nginx's default proxy settings, except that /short/ closes a silent response
// after 9 seconds instead of 60.
const nginxConfig = `daemon off; master_process off; pid nginx.pid; events {}
http {
	access_log off;
	client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
	server {
		listen %[1]s;
		location / { proxy_pass %[2]s; }
		location /short/ { proxy_pass %[2]s/; proxy_read_timeout 9s; }
	}
}`

// startNginx returns the URL of an nginx in front of a gateway.
func startNginx(t *testing.T) string {
	t.Helper()
	inPath, _ := exec.LookPath("nginx")
	program, err := exec.LookPath(cmp.Or(inPath, "/usr/sbin/nginx"))
	if err != nil {
		t.Skip("nginx is not installed")
	}
	node := cluster.New(actor.NewSystem(), cluster.Configure("nginx", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(counters())))
	require.NoError(t, node.Join(t.Context()))
	t.Cleanup(func() { _ = node.Close() })
	handler, err := gateway.NewHandler(node, []cluster.Kind{counters()}, gateway.Limits{})
	require.NoError(t, err)
	upstream := httptest.NewServer(handler)
	t.Cleanup(upstream.Close)

	dir, address := t.TempDir(), fmt.Sprint("127.0.0.1:", ports.Reserve(t, 1)[0])
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), fmt.Appendf(nil, nginxConfig, address, upstream.URL), 0o600))
	processtest.Start(t, exec.Command(program, "-p", dir, "-c", "nginx.conf", "-e", "stderr"))
	require.Eventually(t, func() bool {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
		return err == nil && conn.Close() == nil
	}, time.Minute, 20*time.Millisecond, "nginx did not start")
	return "http://" + address
}

func TestNginx(t *testing.T) {
	proxy := startNginx(t)
	watch := func(t *testing.T, prefix, heartbeat string, opts ...connecthttp.Option) connect.ClientStream {
		t.Helper()
		t.Parallel()
		ctx, cancel := context.WithCancel(t.Context()) // a deadline would reach the gateway, which would end the response
		t.Cleanup(cancel)
		time.AfterFunc(30*time.Second, cancel)
		ctx, _ = withHeaders(ctx, "Grain-Identity", t.Name(), "Grain-Heartbeat", heartbeat)
		counts, err := newConnectClient(http.DefaultClient, proxy+prefix+"/counter.Counter", opts...).watch(ctx)
		require.NoError(t, err)
		require.NoError(t, counts.Receive(new(counterpb.Count)), "the first message did not arrive")
		return counts
	}
	finish := func(t *testing.T, counts connect.ClientStream) {
		t.Helper()
		ctx, _ := withHeaders(t.Context(), "Grain-Identity", t.Name())
		client := newConnectClient(http.DefaultClient, proxy+"/counter.Counter")
		require.NoError(t, client.add(ctx, &counterpb.AddRequest{Count: 7, Note: "close"}))
		var total int64
		for _, n := range totals(t, counts) {
			total += n
		}
		assert.Equal(t, int64(7), total)
	}
	t.Run("binary messages are not buffered", func(t *testing.T) { finish(t, watch(t, "", "")) })
	t.Run("JSON messages are not buffered", func(t *testing.T) { finish(t, watch(t, "", "", connecthttp.WithProtoJSON())) })
	t.Run("heartbeats keep a silent stream open", func(t *testing.T) {
		counts := watch(t, "/short", "true")
		for range 2 {
			require.NoError(t, counts.Receive(new(counterpb.Count)))
		}
		finish(t, counts)
	})
	t.Run("a silent stream without heartbeats fails", func(t *testing.T) {
		counts := watch(t, "/short", "")
		err := counts.Receive(new(counterpb.Count))
		assert.Equal(t, connect.CodeUnavailable, connect.CodeOf(err), err)
	})
	t.Run("blank lines keep a JSON stream open", func(t *testing.T) {
		t.Parallel()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, proxy+"/short/counter.Counter/Watch", strings.NewReader("{}"))
		require.NoError(t, err)
		r.Header = http.Header{"Content-Type": {"application/json"}, "Grain-Identity": {"lines"}}
		response, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		defer func() { _ = response.Body.Close() }()
		body := bufio.NewReader(response.Body)
		for _, want := range []string{`{"result":{"total":"0","note":""}}`, "", ""} {
			line, err := body.ReadString('\n')
			require.NoError(t, err)
			assert.Equal(t, want+"\n", line)
		}
	})
}
