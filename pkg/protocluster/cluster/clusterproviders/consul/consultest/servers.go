package consultest

import (
	"encoding/json"
	"fmt"
	"net"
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
	// Elect a leader within a second or two, and let dead servers rejoin.
	const hcl = "performance { raft_multiplier = 1 }\nautopilot { cleanup_dead_servers = false }\n"
	s := &Servers{t: t, hosts: hosts}
	for i, host := range hosts {
		name := fmt.Sprint("consul-", i+1)
		flags := []string{"-server", fmt.Sprint("-bootstrap-expect=", len(hosts)), "-data-dir=" + filepath.Join(dir, name),
			"-log-level=info", "-retry-interval=1s"}
		for _, other := range hosts {
			flags = append(flags, "-retry-join="+other)
		}
		s.Agents = append(s.Agents, newAgent(t, dir, name, host, []int{httpPort, serverPort, serfPort}, hcl, flags))
	}
	s.Restart()
	return s
}

// Restart restarts the servers that were killed and waits until they have a leader.
func (s *Servers) Restart() {
	s.t.Helper()
	var started []*Agent
	for _, a := range s.Agents {
		if !a.daemon.Running() {
			started = append(started, a)
			a.daemon.Start()
		}
	}
	for _, a := range started {
		a.daemon.Await(a.ready)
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
			if a.daemon.Running() {
				leaders[s.leaderOf(a)] = true
			}
		}
		if len(leaders) == 1 {
			for leader := range leaders {
				if leader != nil && leader.daemon.Running() {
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
