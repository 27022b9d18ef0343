// Package etcdtest runs real etcd servers for tests. Each server is a separate process.
// The goroutines that copy a server's log exit with the server.
package etcdtest

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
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

// Config configures [Servers].
type Config struct {
	// Hosts lists unused loopback addresses. Each gets one server on etcd's standard
	// ports. The default is a single server on free ports of 127.0.0.1.
	Hosts []string
	// Dir holds the servers' data and logs, which survive restarts. The default is a
	// temporary directory.
	Dir string
	// Args holds additional command-line flags for etcd.
	Args []string
}

// Servers is an etcd cluster. Call its methods only from the test's goroutine.
type Servers struct {
	// Endpoints holds each server's client address as host:port. The addresses do not
	// change on restart.
	Endpoints []string

	t       testing.TB
	dir     string
	servers []*daemon.Daemon
}

// Start starts an etcd cluster, waits until it has a leader, and stops it when the test
// ends. It looks for the executable in $ETCD_BIN, in $PATH, and where "make etcd"
// installs it. If there is none, Start skips the test, or fails it if the CI environment
// variable is "true".
func Start(t testing.TB, config Config) *Servers {
	t.Helper()
	program := daemon.Find(t, "etcd")
	s := &Servers{t: t, dir: config.Dir}
	if s.dir == "" {
		s.dir = t.TempDir()
	}
	var peers, names []string
	for i, host := range config.Hosts {
		s.Endpoints, peers = append(s.Endpoints, host+":2379"), append(peers, "http://"+host+":2380")
		names = append(names, fmt.Sprint("etcd-", i+1))
	}
	if len(names) == 0 {
		free := ports.Reserve(t, 2)
		s.Endpoints, names = []string{fmt.Sprint("127.0.0.1:", free[0])}, []string{"etcd-1"}
		peers = []string{fmt.Sprint("http://127.0.0.1:", free[1])}
	}
	var members []string
	for i, name := range names {
		members = append(members, name+"="+peers[i])
	}
	for i, name := range names {
		args := append(servers.EtcdArgs(s.data(i), "http://"+s.Endpoints[i], peers[i]),
			"--name", name, "--initial-cluster", strings.Join(members, ","),
			// Tests don't need to survive a power failure. Elect a leader within a second.
			"--unsafe-no-fsync", "--heartbeat-interval", "50", "--election-timeout", "500")
		s.servers = append(s.servers, daemon.New(t, filepath.Join(s.dir, name+".log"), program, append(args, config.Args...)...))
	}
	s.Restart()
	return s
}

func (s *Servers) data(server int) string { return filepath.Join(s.dir, fmt.Sprint("data-", server+1)) }

// Restart restarts the servers that were killed and waits until all servers are healthy.
func (s *Servers) Restart() {
	s.t.Helper()
	for _, server := range s.servers {
		server.Start()
	}
	for i, server := range s.servers {
		server.Await(func(ctx context.Context) bool {
			answer, err := ask(ctx, http.MethodGet, "http://"+s.Endpoints[i]+"/health")
			return err == nil && answer.Health == "true"
		})
	}
}

// Kill kills the servers with the given indexes, or all servers if none is given.
func (s *Servers) Kill(servers ...int) {
	for _, i := range s.or(servers) {
		s.servers[i].Kill()
	}
}

// Halt pauses the servers with the given indexes, or all servers if none is given, until
// Resume is called.
func (s *Servers) Halt(servers ...int) {
	s.t.Helper()
	for _, i := range s.or(servers) {
		s.servers[i].Pause()
	}
}

// Resume undoes Halt.
func (s *Servers) Resume(servers ...int) {
	s.t.Helper()
	for _, i := range s.or(servers) {
		s.servers[i].Resume()
	}
}

func (s *Servers) or(servers []int) []int {
	if len(servers) == 0 {
		for i := range s.servers {
			servers = append(servers, i)
		}
	}
	return servers
}

// Wipe kills all servers and restarts them with no data.
func (s *Servers) Wipe() {
	s.t.Helper()
	s.Kill()
	for i := range s.servers {
		if err := os.RemoveAll(s.data(i)); err != nil {
			s.t.Fatal(err)
		}
	}
	s.Restart()
}

// Backup copies the servers' data and returns a function that restores it. Both
// operations restart all servers.
func (s *Servers) Backup() (restore func()) {
	s.t.Helper()
	kept := s.t.TempDir()
	s.replace(func(i int) error { return os.CopyFS(filepath.Join(kept, fmt.Sprint(i)), os.DirFS(s.data(i))) })
	return func() {
		s.t.Helper()
		s.replace(func(i int) error {
			if err := os.RemoveAll(s.data(i)); err != nil {
				return err
			}
			return os.CopyFS(s.data(i), os.DirFS(filepath.Join(kept, fmt.Sprint(i))))
		})
	}
}

func (s *Servers) replace(data func(server int) error) {
	s.t.Helper()
	s.Kill()
	for i := range s.servers {
		if err := data(i); err != nil {
			s.t.Fatal(err)
		}
		if err := os.Chmod(s.data(i), 0o700); err != nil {
			s.t.Fatal(err)
		}
	}
	s.Restart()
}

// Leader returns the index of the leader, or -1 if there is none within d.
func (s *Servers) Leader(d time.Duration) int {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), d)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for ctx.Err() == nil {
		for i, server := range s.servers {
			if !server.Running() {
				continue
			}
			answer, err := ask(ctx, http.MethodPost, "http://"+s.Endpoints[i]+"/v3/maintenance/status")
			if err == nil && answer.Leader != "" && answer.Leader == answer.Header.MemberID {
				return i
			}
		}
		<-tick.C
	}
	return -1
}

// An answer holds the fields that this package reads from etcd's JSON responses.
type answer struct {
	Health string `json:"health"`
	Leader string `json:"leader"`
	Header struct {
		MemberID string `json:"member_id"`
	} `json:"header"`
}

// ask sends a request on a new connection, because an old connection to a halted server
// may hang forever.
func ask(ctx context.Context, method, url string) (a answer, err error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader("{}"))
	if err != nil {
		return a, err
	}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: new(net.Dialer).DialContext}}
	response, err := client.Do(r)
	if err != nil {
		return a, err
	}
	defer response.Body.Close()
	return a, json.NewDecoder(response.Body).Decode(&a)
}
