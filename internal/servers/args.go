package servers

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// ConsulArgs returns the arguments for a Consul agent that listens only on host, at the
// three given ports. The caller must add the node's name and mode.
func ConsulArgs(host string, http, server, serf int) []string {
	return []string{
		"agent", "-bind=" + host, "-client=" + host,
		fmt.Sprint("-http-port=", http), fmt.Sprint("-server-port=", server), fmt.Sprint("-serf-lan-port=", serf),
		"-serf-wan-port=-1", "-grpc-port=-1", "-grpc-tls-port=-1", "-dns-port=-1", "-hcl=disable_update_check = true",
	}
}

// EtcdArgs returns the arguments for an etcd server that stores its data in dir and
// listens at the client and peer URLs. The caller must add --initial-cluster.
func EtcdArgs(dir, client, peer string) []string {
	return []string{
		"--data-dir", dir, "--log-level", "warn", "--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
	}
}

// An APIServer describes a Kubernetes API server that has RBAC enabled and no nodes.
type APIServer struct {
	Dir   string // holds the server's keys and certificates
	Host  string
	Port  int
	Etcd  string // the client URL of its etcd
	Token string // the bearer token of a cluster administrator
}

// Prepare writes the files that the server needs, and returns its arguments.
func (s APIServer) Prepare() ([]string, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, err
	}
	keyFile, tokenFile := filepath.Join(s.Dir, "accounts.key"), filepath.Join(s.Dir, "tokens")
	err = errors.Join(
		os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}), 0o600),
		os.WriteFile(tokenFile, []byte(s.Token+`,admin,1,"system:masters"`+"\n"), 0o600),
	)
	return []string{
		"--etcd-servers", s.Etcd, "--bind-address", s.Host, "--secure-port", fmt.Sprint(s.Port),
		"--cert-dir", filepath.Dir(s.Certificate()), "--token-auth-file", tokenFile, "--authorization-mode", "RBAC",
		"--service-account-issuer", "https://kubernetes.default.svc", "--service-account-key-file", keyFile,
		"--service-account-signing-key-file", keyFile, "--service-cluster-ip-range", "10.0.0.0/24",
		"--endpoint-reconciler-type", "none", "--disable-admission-plugins", "ServiceAccount",
	}, err
}

// Certificate returns the path of the self-signed certificate that the server creates at
// startup.
func (s APIServer) Certificate() string { return filepath.Join(s.Dir, "certificates", "apiserver.crt") }

// Roots returns a pool with the server's certificate. The pool is empty until the server
// has created the certificate.
func (s APIServer) Roots() *x509.CertPool {
	pool := x509.NewCertPool()
	text, _ := os.ReadFile(s.Certificate())
	pool.AppendCertsFromPEM(text)
	return pool
}
