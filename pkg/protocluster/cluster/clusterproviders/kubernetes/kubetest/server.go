// Package kubetest runs a real Kubernetes API server for tests, with its own etcd and
// with RBAC enabled. There are no nodes, so pods can be created but never run. The
// goroutines that copy a server's log exit with the server.
package kubetest

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/servers"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd/etcdtest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/daemon"
)

// adminToken is the bearer token of a cluster administrator.
const adminToken = "admin-token"

// Config configures a [Server].
type Config struct {
	// Host is an unused loopback address for the API server and its etcd. The default is
	// 127.0.0.1, with free ports.
	Host string
	// Dir holds the servers' data and logs. The default is a temporary directory.
	Dir string
}

// A Server is a running API server. Call its methods only from the test's goroutine.
type Server struct {
	// URL is the server's address. It does not change on restart.
	URL string
	// Etcd is the server's backing store.
	Etcd *etcdtest.Servers

	t      testing.TB
	dir    string
	server servers.APIServer
	daemon *daemon.Daemon
}

// Start starts an API server, waits until it is ready, and stops it when the test ends.
// It looks for the executables in $KUBE_APISERVER_BIN and $ETCD_BIN, in $PATH, and where
// "make kube-apiserver etcd" installs them. If one is missing, Start skips the test, or
// fails it if the CI environment variable is "true".
func Start(t testing.TB, config Config) *Server {
	t.Helper()
	program := daemon.Find(t, "kube-apiserver")
	s := &Server{t: t, dir: config.Dir}
	if s.dir == "" {
		s.dir = t.TempDir()
	}
	host, port := config.Host, 6443
	var hosts []string
	if host == "" {
		host, port = "127.0.0.1", ports.Reserve(t, 1)[0]
	} else {
		hosts = []string{host}
	}
	s.Etcd = etcdtest.Start(t, etcdtest.Config{Hosts: hosts, Dir: s.dir})
	s.URL = fmt.Sprintf("https://%s:%d", host, port)
	s.server = servers.APIServer{Dir: s.dir, Host: host, Port: port, Etcd: "http://" + s.Etcd.Endpoints[0], Token: adminToken}
	args, err := s.server.Prepare()
	if err != nil {
		t.Fatal(err)
	}
	s.daemon = daemon.New(t, s.path("kube-apiserver.log"), program, args...)
	s.Restart()
	return s
}

func (s *Server) path(name string) string { return filepath.Join(s.dir, name) }

func (s *Server) write(name string, data []byte) {
	s.t.Helper()
	if err := os.WriteFile(s.path(name), data, 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// Restart restarts the API server and etcd if they were killed, and waits until they are
// ready.
func (s *Server) Restart() {
	s.t.Helper()
	s.Etcd.Restart()
	s.daemon.Start()
	s.daemon.Await(func(ctx context.Context) bool {
		status, answer, err := s.request(ctx, http.MethodGet, "/readyz", "", nil)
		return err == nil && status == http.StatusOK && string(answer) == "ok"
	})
}

// Kill kills the API server. Its etcd keeps running.
func (s *Server) Kill() { s.daemon.Kill() }

// Halt pauses the API server until [Server.Resume] is called.
func (s *Server) Halt() { s.daemon.Pause() }

// Resume undoes Halt.
func (s *Server) Resume() { s.daemon.Resume() }

// Do sends a request as a cluster administrator and returns the response body. It fails
// the test unless the status is 2xx.
func (s *Server) Do(method, path, contentType string, body []byte) []byte {
	s.t.Helper()
	status, answer, err := s.request(s.t.Context(), method, path, contentType, body)
	if err != nil || status/100 != 2 {
		s.t.Fatalf("%s %s: status %d, %s, %v", method, path, status, answer, err)
	}
	return answer
}

func (s *Server) request(ctx context.Context, method, path, contentType string, body []byte) (int, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, s.URL+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	r.Header.Set("Authorization", "Bearer "+adminToken)
	r.Header.Set("Content-Type", contentType)
	client := http.Client{Transport: &http.Transport{
		DisableKeepAlives: true, DialContext: new(net.Dialer).DialContext,
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: s.server.Roots()},
	}}
	response, err := client.Do(r)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	return response.StatusCode, answer, err
}

// Account returns a directory with the files that a pod of the given service account
// would have: token, ca.crt and namespace. The account must exist.
func (s *Server) Account(namespace, name string) (dir string) {
	s.t.Helper()
	answer := s.Do(http.MethodPost, "/api/v1/namespaces/"+namespace+"/serviceaccounts/"+name+"/token", "application/json",
		[]byte(`{"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {"expirationSeconds": 3600}}`))
	var token struct {
		Status struct {
			Token string `json:"token"`
		} `json:"status"`
	}
	if err := json.Unmarshal(answer, &token); err != nil || token.Status.Token == "" {
		s.t.Fatalf("the API server returned no token: %s, %v", answer, err)
	}
	certificate, err := os.ReadFile(s.server.Certificate())
	if err != nil {
		s.t.Fatal(err)
	}
	dir = strings.Join([]string{"account", namespace, name}, "-")
	if err := os.MkdirAll(s.path(dir), 0o700); err != nil {
		s.t.Fatal(err)
	}
	s.write(dir+"/token", []byte(token.Status.Token))
	s.write(dir+"/ca.crt", certificate)
	s.write(dir+"/namespace", []byte(namespace))
	return s.path(dir)
}
