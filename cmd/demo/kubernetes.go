package main

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/internal/ports"
)

// startKubernetes starts a Kubernetes API server that is backed by etcd and keeps its own
// files in dir. Members connect through a local proxy, like kubectl proxy, so they need
// no certificate or token.
func startKubernetes(ctx context.Context, program string, etcd *agent, dir string) (*agent, error) {
	free, err := ports.Free(ctx, 1)
	if err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	in := func(name string) string { return filepath.Join(dir, name) }
	token := rand.Text()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	signing := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	if err := errors.Join(
		os.WriteFile(in("accounts.key"), signing, 0o600),
		os.WriteFile(in("tokens"), []byte(token+`,demo,1,"system:masters"`+"\n"), 0o600),
	); err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	server := &url.URL{Scheme: "https", Host: fmt.Sprint("127.0.0.1:", free[0])}
	a := &agent{process: process{name: "kube-apiserver"}, health: "/readyz", status: http.StatusOK}
	if err := a.startProxy(ctx, server, token, in("certificates/apiserver.crt")); err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	err = a.start(func(string) {}, program, "--etcd-servers", etcd.url, "--bind-address", "127.0.0.1", "--secure-port", fmt.Sprint(free[0]),
		"--cert-dir", in("certificates"), "--token-auth-file", in("tokens"), "--authorization-mode", "RBAC",
		"--service-account-issuer", "https://kubernetes.default.svc", "--service-account-key-file", in("accounts.key"),
		"--service-account-signing-key-file", in("accounts.key"), "--service-cluster-ip-range", "10.0.0.0/24",
		"--endpoint-reconciler-type", "none", "--disable-admission-plugins", "ServiceAccount")
	if err != nil {
		a.end()
		return nil, fmt.Errorf("demo: start %s: %w; set KUBE_APISERVER_BIN to a working kube-apiserver binary", program, err)
	}
	return a, a.waitReady(ctx)
}

// startProxy starts a proxy at a.url that forwards requests to server with a bearer
// token. The certificate file need not exist yet.
func (a *agent) startProxy(ctx context.Context, server *url.URL, token, certificate string) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	a.url = "http://" + listener.Addr().String()
	a.proxy = &http.Server{ReadHeaderTimeout: timeLimit, Handler: &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(server)
			r.Out.Header.Set("Authorization", "Bearer "+token)
		},
		ErrorHandler:  func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
		FlushInterval: -1, // watches are streams
		Transport: &http.Transport{DialTLSContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			text, err := os.ReadFile(certificate)
			if err != nil {
				return nil, err
			}
			trusted := x509.NewCertPool()
			trusted.AppendCertsFromPEM(text)
			return (&tls.Dialer{Config: &tls.Config{RootCAs: trusted, MinVersion: tls.VersionTLS12}}).DialContext(ctx, network, address)
		}},
	}}
	a.serving.Go(func() { _ = a.proxy.Serve(listener) }) // returns after end is called
	return nil
}
