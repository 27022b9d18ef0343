package consultest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/servers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/daemon"
)

// An Agent is a real Consul process that acts as both agent and server. Call its methods
// only from the test's goroutine.
type Agent struct {
	// Address is the host:port of the HTTP API. It does not change on restart.
	Address string
	// Token is the ACL token that Get, Put and Delete send.
	Token string

	t      testing.TB
	ctx    context.Context //nolint:containedctx // the server lives only as long as the test
	daemon *daemon.Daemon
}

// Binary returns the path of the Consul executable. It tries $CONSUL_BIN, then $PATH,
// then .bin/consul in the module's root directory, where "make consul" installs it.
func Binary() (string, error) { return servers.Find("consul") }

// Config configures an [Agent].
type Config struct {
	// Dir is the data directory, which survives restarts. If Dir is empty, the agent runs
	// in development mode and loses its data on restart.
	Dir string
	// HCL is additional Consul configuration.
	HCL string
}

// Start starts an agent, waits until it has a leader, and stops it when the test ends. If
// Consul is not installed, Start skips the test, or fails it if the CI environment
// variable is "true".
func Start(t testing.TB, config Config) *Agent {
	t.Helper()
	mode := []string{"-dev"}
	if config.Dir != "" {
		mode = []string{"-server", "-bootstrap", "-data-dir", config.Dir}
	}
	a := newAgent(t, t.TempDir(), "test", "127.0.0.1", ports.Reserve(t, 3), config.HCL, append(mode, "-log-level=warn"))
	a.Restart()
	return a
}

// newAgent returns an agent that has not been started. It listens on host, at an HTTP, a
// server and a Serf port, and keeps its configuration and log in dir.
func newAgent(t testing.TB, dir, name, host string, ports []int, hcl string, flags []string) *Agent {
	t.Helper()
	program := daemon.Find(t, "consul")
	config := filepath.Join(dir, name+".hcl")
	if err := os.WriteFile(config, []byte(hcl), 0o600); err != nil {
		t.Fatal(err)
	}
	args := append(servers.ConsulArgs(host, ports[0], ports[1], ports[2]), "-node="+name, "-config-file="+config)
	a := &Agent{t: t, ctx: t.Context(), Address: fmt.Sprint(host, ":", ports[0])}
	a.daemon = daemon.New(t, filepath.Join(dir, name+".log"), program, append(args, flags...)...)
	a.daemon.Env = os.Environ() // Consul Enterprise reads its license from the environment
	return a
}

// Restart starts the process again after [Agent.Kill].
func (a *Agent) Restart() {
	a.t.Helper()
	a.daemon.Start()
	a.daemon.Await(a.ready)
}

// Kill kills the process and waits for it to exit.
func (a *Agent) Kill() { a.daemon.Kill() }

// Pause suspends the process until [Agent.Resume] is called. Calls to Pause and Resume
// must alternate. Pause skips the test on a system that cannot pause processes.
func (a *Agent) Pause() {
	a.t.Helper()
	a.daemon.Pause()
}

// Resume undoes [Agent.Pause].
func (a *Agent) Resume() {
	a.t.Helper()
	a.daemon.Resume()
}

// Get sends a GET request for path, which is relative to /v1/, and returns the response
// body. It fails the test unless the status is 200.
func (a *Agent) Get(path string) []byte {
	a.t.Helper()
	return a.do(http.MethodGet, path, nil)
}

// Put is like [Agent.Get] but sends a PUT request.
func (a *Agent) Put(path string, body []byte) []byte {
	a.t.Helper()
	return a.do(http.MethodPut, path, body)
}

// TryPut is like [Agent.Put] but returns false if there is no response within d.
func (a *Agent) TryPut(path string, body []byte, d time.Duration) bool {
	a.t.Helper()
	ctx, cancel := context.WithTimeout(a.ctx, d)
	defer cancel()
	status, answer, err := a.request(ctx, http.MethodPut, path, body)
	if err != nil && ctx.Err() != nil {
		return false
	}
	a.wantOK(http.MethodPut, path, status, answer, err)
	return true
}

// Delete is like [Agent.Get] but sends a DELETE request.
func (a *Agent) Delete(path string) {
	a.t.Helper()
	a.do(http.MethodDelete, path, nil)
}

func (a *Agent) do(method, path string, body []byte) []byte {
	a.t.Helper()
	status, answer, err := a.request(a.ctx, method, path, body)
	a.wantOK(method, path, status, answer, err)
	return answer
}

func (a *Agent) wantOK(method, path string, status int, answer []byte, err error) {
	a.t.Helper()
	if err != nil || status != http.StatusOK {
		a.t.Fatalf("%s %s: status %d, %s, %v", method, path, status, answer, err)
	}
}

func (a *Agent) request(ctx context.Context, method, path string, body []byte) (int, []byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+a.Address+"/v1/"+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	r.Header.Set("X-Consul-Token", a.Token)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	var answer bytes.Buffer
	_, err = answer.ReadFrom(response.Body)
	return response.StatusCode, answer.Bytes(), err
}

// ready reports whether the agent has a leader and accepts writes.
func (a *Agent) ready(ctx context.Context) bool {
	status, answer, err := a.request(ctx, http.MethodGet, "status/leader", nil)
	return err == nil && status == http.StatusOK && strings.Contains(string(answer), ":") && a.writes(ctx)
}

// writes reports whether the agent can create sessions. That requires the leader to have
// registered the agent's node, which happens shortly after the election. A permission
// error also counts as ready, once the ACL system has been bootstrapped.
func (a *Agent) writes(ctx context.Context) bool {
	status, answer, err := a.request(ctx, http.MethodPut, "session/create", []byte(`{"Name": "consultest/ready", "NodeChecks": []}`))
	if err != nil || status != http.StatusOK {
		return err == nil && status == http.StatusForbidden && !strings.Contains(string(answer), "must be bootstrapped")
	}
	var session struct{ ID string }
	if err := json.Unmarshal(answer, &session); err != nil {
		return false
	}
	status, _, err = a.request(ctx, http.MethodPut, "session/destroy/"+session.ID, nil)
	return err == nil && status == http.StatusOK
}
