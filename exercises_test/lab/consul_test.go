//go:build integration

package lab_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ory/dockertest/v3"
	"github.com/ory/dockertest/v3/docker"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// gate is a network that can block connections to Consul. Until Consul has elected a
// leader, it stalls requests, and members discard responses that are a second old.
type gate struct {
	remote.TCP

	consul string // Consul's address
	shut   atomic.Bool
}

// Dial implements remote.Network.
func (g *gate) Dial(ctx context.Context, address string) (net.Conn, error) {
	if address == g.consul && g.shut.Load() {
		return nil, errors.New("connections to Consul are blocked")
	}
	return g.TCP.Dial(ctx, address)
}

// Members form a cluster through a containerized Consul, and keep working when it is
// replaced by a new, empty one.
func TestConsul_SurvivesContainerReplacement(t *testing.T) {
	e := engineOf(t)
	repository, tag, _ := strings.Cut(e.image(t, "CONSUL_IMAGE"), ":")
	port := fmt.Sprint(freePort(t))
	start := func() *dockertest.Resource {
		c, err := e.RunWithOptions(&dockertest.RunOptions{
			Repository: repository, Tag: tag, User: "100:1000",
			Entrypoint:   []string{"consul", "agent", "-dev", "-client=0.0.0.0", "-log-level=warn"},
			ExposedPorts: []string{"8500/tcp"},
			PortBindings: map[docker.Port][]docker.PortBinding{"8500/tcp": {{HostIP: "127.0.0.1", HostPort: port}}},
		}, func(h *docker.HostConfig) { confined(h); h.Memory = 512 << 20 })
		require.NoError(t, err)
		t.Cleanup(func() { _ = c.Close() })
		require.NoError(t, e.Retry(func() error { return leads(t.Context(), port) }))
		return c
	}
	agent := start()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	hello := cluster.NewKind("hello", actor.PropsFromFunc(func(c actor.Context) {
		if name, ok := c.Message().(string); ok {
			c.Respond("Hello, " + name)
		}
	}))
	network := &gate{consul: "127.0.0.1:" + port}
	var members []*cluster.Cluster
	join := func() {
		m := cluster.New(actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler))), cluster.Configure("contained",
			consul.New(consul.WithAddress("127.0.0.1:"+port)), partition.New(),
			remote.Configure("127.0.0.1", 0, remote.WithNetwork(network)), cluster.WithKinds(hello)))
		require.NoError(t, m.Join(ctx))
		t.Cleanup(func() { _ = m.Close() })
		members = append(members, m)
	}
	greet := func() {
		for i := range 20 {
			for _, m := range members {
				reply, err := cluster.Request[string](ctx, m, hello.ID(fmt.Sprint(i)), "Proto")
				require.NoError(t, err)
				require.Equal(t, "Hello, Proto", reply)
			}
		}
	}
	join()
	join()
	greet()
	network.shut.Store(true)
	require.NoError(t, agent.Close())
	greet()
	start()
	network.shut.Store(false)
	require.NoError(t, e.Retry(func() error { return has(t.Context(), port, "protocluster/contained/view", http.StatusOK) }), "the members should restore the view")
	join()
	greet()
}

// leads returns nil once the Consul agent on port has a leader.
func leads(ctx context.Context, port string) error {
	return has(ctx, port, "none?consistent", http.StatusNotFound)
}

// has returns nil if the Consul agent on port responds to a request for key with the
// given status.
func has(ctx context.Context, port, key string, status int) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://127.0.0.1:"+port+"/v1/kv/"+key, nil)
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != status {
		return fmt.Errorf("Consul responded with %s", answer.Status)
	}
	return nil
}
