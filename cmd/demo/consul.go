package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/internal/ports"
)

// An agent is a Consul, etcd or Kubernetes API server process that the demo has started.
type agent struct {
	process

	proxy   *http.Server // the proxy in front of an API server, or nil
	serving sync.WaitGroup

	url    string // base URL of the HTTP API
	health string // path of the readiness check
	status int    // the status that means ready
}

// end stops the process and its proxy.
func (a *agent) end() {
	a.kill()
	if a.proxy != nil {
		_ = a.proxy.Close() // Shutdown would wait forever for open watches
		a.serving.Wait()
	}
}

// findServer returns the path of the named server. It tries given, an environment
// variable such as $CONSUL_BIN, the PATH, and the .bin directory, in that order.
func findServer(name, given string) (string, error) {
	variable := strings.ToUpper(strings.ReplaceAll(name, "-", "_")) + "_BIN"
	if program := cmp.Or(given, os.Getenv(variable)); program != "" {
		return program, nil
	}
	if program, err := exec.LookPath(name); err == nil {
		return program, nil
	}
	made := ".bin/" + name
	if _, err := os.Stat(made); err != nil {
		return "", fmt.Errorf("demo: %s not found: %w; run \"make %s\" or set %s", name, err, name, variable)
	}
	return made, nil
}

// startConsul starts Consul in development mode, as a single in-memory server.
func startConsul(ctx context.Context, program string) (*agent, error) {
	for attempt := 1; ; attempt++ { // another process may take a port first
		free, err := ports.Free(ctx, 3)
		if err != nil {
			return nil, fmt.Errorf("demo: %w", err)
		}
		a := &agent{
			process: process{name: "Consul"}, url: fmt.Sprintf("http://127.0.0.1:%d", free[0]),
			health: "/v1/kv/demo?consistent", status: http.StatusNotFound,
		}
		err = a.start(func(string) {}, program, "agent", "-dev", "-bind=127.0.0.1", "-node=demo", "-log-level=warn",
			fmt.Sprint("-http-port=", free[0]), fmt.Sprint("-server-port=", free[1]), fmt.Sprint("-serf-lan-port=", free[2]),
			"-serf-wan-port=-1", "-grpc-port=-1", "-grpc-tls-port=-1", "-dns-port=-1",
			"-hcl=disable_update_check = true", "-hcl=connect { enabled = false }")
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
	var polling sync.WaitGroup
	defer polling.Wait()
	pollCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	up := make(chan struct{})
	polling.Go(func() {
		next := time.NewTicker(50 * time.Millisecond)
		defer next.Stop()
		for !a.healthy(pollCtx) {
			select {
			case <-next.C:
			case <-pollCtx.Done():
				return
			}
		}
		close(up)
	})
	return a.ready(ctx, up)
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
