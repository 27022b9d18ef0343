package consultest

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// These are Consul's standard ports. They do not conflict, because each server has its
// own host.
const (
	httpPort   = 8500
	serverPort = 8300
	serfPort   = 8301
)

// Servers is a real Consul cluster. Each server is a process with its own address and
// data directory. Call the methods only from the test's goroutine.
type Servers struct {
	// Agents holds the servers, which can be killed, paused and restarted individually.
	Agents []*Agent

	t     testing.TB
	hosts []string
}

// StartServers starts a server on each host, waits until they have a leader, and stops
// them when the test ends. Each host must be an unused loopback address. The servers keep
// their data and logs under dir.
//
// If Consul is not installed, StartServers skips the test, or fails it if the CI
// environment variable is "true".
func StartServers(t testing.TB, dir string, hosts ...string) *Servers {
	t.Helper()
	binary := find(t)
	s := &Servers{t: t, hosts: hosts}
	for i, host := range hosts {
		name := fmt.Sprint("consul-", i+1)
		extra := filepath.Join(dir, name+".hcl")
		// Elect a leader within a second or two, and let dead servers rejoin.
		config := "performance { raft_multiplier = 1 }\nautopilot { cleanup_dead_servers = false }\n"
		if err := os.WriteFile(extra, []byte(config), 0o600); err != nil {
			t.Fatal(err)
		}
		log, err := os.Create(filepath.Join(dir, name+".log"))
		if err != nil {
			t.Fatal(err)
		}
		a := &Agent{t: t, ctx: t.Context(), Address: fmt.Sprint(host, ":", httpPort), log: log}
		a.args = []string{binary, "agent", "-server", fmt.Sprint("-bootstrap-expect=", len(hosts)), "-node=" + name,
			"-bind=" + host, "-client=" + host, "-data-dir=" + filepath.Join(dir, name), "-log-level=info", "-config-file=" + extra,
			fmt.Sprint("-http-port=", httpPort), fmt.Sprint("-server-port=", serverPort), fmt.Sprint("-serf-lan-port=", serfPort),
			"-serf-wan-port=-1", "-grpc-port=-1", "-grpc-tls-port=-1", "-dns-port=-1", "-retry-interval=1s"}
		for _, other := range hosts {
			a.args = append(a.args, "-retry-join="+other)
		}
		s.Agents = append(s.Agents, a)
		t.Cleanup(func() {
			a.Kill()
			_ = log.Close()
		})
	}
	s.Restart()
	return s
}

// Restart restarts the servers that were killed and waits until they have a leader.
func (s *Servers) Restart() {
	s.t.Helper()
	var errs []error
	var started []*Agent
	for _, a := range s.Agents {
		if a.cmd == nil {
			started = append(started, a)
			errs = append(errs, a.launch())
		}
	}
	for _, a := range started {
		errs = append(errs, a.await())
	}
	if err := errors.Join(errs...); err != nil {
		s.t.Fatalf("Consul servers did not start: %v", err)
	}
}

// Kill kills all servers.
func (s *Servers) Kill() {
	for _, a := range s.Agents {
		a.Kill()
	}
}

// Leader returns the leader, or nil if the running servers do not agree on one within d.
func (s *Servers) Leader(d time.Duration) *Agent {
	s.t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for begin := time.Now(); time.Since(begin) < d; <-tick.C {
		leaders := make(map[*Agent]bool)
		for _, a := range s.Agents {
			if a.cmd != nil {
				leaders[s.leaderOf(a)] = true
			}
		}
		if len(leaders) == 1 {
			for leader := range leaders {
				if leader != nil && leader.cmd != nil {
					return leader
				}
			}
		}
	}
	return nil
}

// leaderOf returns the leader according to a.
func (s *Servers) leaderOf(a *Agent) *Agent {
	_, answer, err := a.request(a.ctx, "GET", "status/leader", nil)
	var address string
	if err != nil || json.Unmarshal(answer, &address) != nil {
		return nil
	}
	host, _, _ := net.SplitHostPort(address)
	if i := slices.Index(s.hosts, host); i >= 0 {
		return s.Agents[i]
	}
	return nil
}
