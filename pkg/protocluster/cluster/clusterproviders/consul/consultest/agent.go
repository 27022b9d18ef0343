package consultest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ports"
)

// readiness is how long an agent may take to elect a leader.
const readiness = 30 * time.Second

// An Agent is a real Consul process that acts as both agent and server. Call its methods
// only from the test's goroutine.
type Agent struct {
	// Address is the host:port of the HTTP API. It does not change on restart.
	Address string
	// Token is the ACL token that Get, Put and Delete send.
	Token string

	t      testing.TB
	args   []string
	ctx    context.Context //nolint:containedctx // the server lives only as long as the test
	cmd    *exec.Cmd
	log    io.Writer    // if not nil, also receives the log
	output bytes.Buffer // the server's log; read it only after the process exits
}

// Binary returns the path of the Consul executable. It tries $CONSUL_BIN, then $PATH,
// then .bin/consul in the module's root directory, where "make consul" installs it.
func Binary() (string, error) {
	if path := os.Getenv("CONSUL_BIN"); path != "" {
		return path, nil
	}
	if path, err := exec.LookPath("consul"); err == nil {
		return path, nil
	}
	dir, err := os.Getwd()
	for ; err == nil; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			path := filepath.Join(dir, ".bin", "consul")
			_, err = os.Stat(path)
			return path, err
		}
		if dir == filepath.Dir(dir) {
			break
		}
	}
	return "", errors.New("consultest: no go.mod above the working directory")
}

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
	binary := find(t)
	extra := filepath.Join(t.TempDir(), "extra.hcl")
	if err := os.WriteFile(extra, []byte(config.HCL), 0o600); err != nil {
		t.Fatal(err)
	}
	mode := []string{"-dev"}
	if config.Dir != "" {
		mode = []string{"-server", "-bootstrap", "-data-dir", config.Dir}
	}
	ports := ports.Reserve(t, 3)
	a := &Agent{t: t, ctx: t.Context(), Address: fmt.Sprint("127.0.0.1:", ports[0])}
	a.args = append([]string{binary, "agent", "-bind=127.0.0.1", "-node=test", "-log-level=warn", "-config-file=" + extra,
		fmt.Sprint("-http-port=", ports[0]), fmt.Sprint("-server-port=", ports[1]), fmt.Sprint("-serf-lan-port=", ports[2]),
		"-serf-wan-port=-1", "-grpc-port=-1", "-grpc-tls-port=-1", "-dns-port=-1"}, mode...)
	if err := a.start(); err != nil {
		t.Fatalf("Consul did not start: %v\n%s", err, a.output.String())
	}
	t.Cleanup(a.Kill)
	return a
}

// find is like Binary, but skips the test if Consul is not installed, or fails it in CI.
func find(t testing.TB) string {
	t.Helper()
	binary, err := Binary()
	if err != nil {
		skip := t.Skipf
		if os.Getenv("CI") == "true" {
			skip = t.Fatalf
		}
		skip("Consul is not installed; run make consul, or set CONSUL_BIN: %v", err)
	}
	return binary
}

// Restart starts the process again after [Agent.Kill].
func (a *Agent) Restart() {
	a.t.Helper()
	if err := a.start(); err != nil {
		a.t.Fatalf("Consul did not restart: %v\n%s", err, a.output.String())
	}
}

// Kill kills the process and waits for it to exit.
func (a *Agent) Kill() {
	if a.cmd != nil {
		_ = a.cmd.Process.Kill()
		_ = a.cmd.Wait() // the process was killed
		a.cmd = nil
	}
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

// start launches the agent and waits until it is ready.
func (a *Agent) start() error {
	if err := a.launch(); err != nil {
		return err
	}
	return a.await()
}

// launch starts the process.
func (a *Agent) launch() error {
	a.cmd = exec.CommandContext(a.ctx, a.args[0], a.args[1:]...)
	var out io.Writer = &a.output
	if a.log != nil {
		out = io.MultiWriter(out, a.log)
	}
	a.cmd.Stdout, a.cmd.Stderr = out, out
	if err := a.cmd.Start(); err != nil {
		a.cmd = nil
		return err
	}
	return nil
}

// await waits until the agent has a leader and accepts writes. On timeout, it kills the
// agent.
func (a *Agent) await() error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for begin := time.Now(); time.Since(begin) < readiness; <-tick.C {
		status, answer, err := a.request(a.ctx, http.MethodGet, "status/leader", nil)
		if err == nil && status == http.StatusOK && strings.Contains(string(answer), ":") && a.writes() {
			return nil
		}
	}
	a.Kill()
	return cmp.Or(a.ctx.Err(), fmt.Errorf("no leader after %v", readiness))
}

// writes reports whether the agent can create sessions. That requires the leader to have
// registered the agent's node, which happens shortly after the election. A permission
// error also counts as ready.
func (a *Agent) writes() bool {
	status, answer, err := a.request(a.ctx, http.MethodPut, "session/create", []byte(`{"Name": "consultest/ready", "NodeChecks": []}`))
	if err != nil || status != http.StatusOK {
		return err == nil && status == http.StatusForbidden
	}
	var session struct{ ID string }
	if err := json.Unmarshal(answer, &session); err != nil {
		return false
	}
	status, _, err = a.request(a.ctx, http.MethodPut, "session/destroy/"+session.ID, nil)
	return err == nil && status == http.StatusOK
}
