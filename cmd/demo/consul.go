package main

import (
	"context"
	"fmt"
	"net/http"
	"sync"

	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/process"
	"github.com/protocluster/workshop/internal/servers"
)

// An agent is a Consul, etcd or Kubernetes API server process that the demo has started.
type agent struct {
	*process.Process

	proxy   *http.Server // the proxy in front of an API server, or nil
	serving sync.WaitGroup

	url    string // base URL of the HTTP API
	health string // path of the readiness check
	status int    // the status that means ready
}

// end stops the process and its proxy.
func (a *agent) end() {
	if a.Process != nil {
		a.Kill()
	}
	if a.proxy != nil {
		_ = a.proxy.Close() // Shutdown would wait forever for open watches
		a.serving.Wait()
	}
}

// startConsul starts Consul in development mode, as a single in-memory server.
func startConsul(ctx context.Context, program string) (*agent, error) {
	for attempt := 1; ; attempt++ { // another process may take a port first
		free, err := ports.Free(ctx, 3)
		if err != nil {
			return nil, fmt.Errorf("demo: %w", err)
		}
		a := &agent{url: fmt.Sprintf("http://127.0.0.1:%d", free[0]), health: "/v1/kv/demo?consistent", status: http.StatusNotFound}
		a.Process, err = start(nil, program, append(servers.ConsulArgs("127.0.0.1", free[0], free[1], free[2]),
			"-dev", "-node=demo", "-log-level=warn", "-hcl=connect { enabled = false }")...)
		if err != nil {
			return nil, fmt.Errorf("demo: start %s: %w; set CONSUL_BIN to a working Consul binary", program, err)
		}
		if err = a.waitReady(ctx); err == nil {
			return a, nil
		}
		if attempt == 3 || ctx.Err() != nil {
			return nil, err
		}
	}
}

// waitReady waits until the agent passes its readiness check.
func (a *agent) waitReady(ctx context.Context) error {
	if err := a.Await(ctx, a.healthy); err != nil {
		return fmt.Errorf("demo: %w", err)
	}
	return nil
}

// healthy performs the readiness check. For Consul, this is a consistent read of a
// missing key, which requires a leader.
func (a *agent) healthy(ctx context.Context) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, a.url+a.health, nil)
	if err != nil {
		return false
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return false
	}
	_ = response.Body.Close()
	return response.StatusCode == a.status
}
