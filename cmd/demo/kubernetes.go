package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"

	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/servers"
)

// startKubernetes starts a Kubernetes API server that is backed by etcd and keeps its own
// files in dir. Members connect through a local proxy, like kubectl proxy, so they need
// no certificate or token.
func startKubernetes(ctx context.Context, program string, etcd *agent, dir string) (*agent, error) {
	free, err := ports.Free(ctx, 1)
	if err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	server := servers.APIServer{Dir: dir, Host: "127.0.0.1", Port: free[0], Etcd: etcd.url, Token: rand.Text()}
	args, err := server.Prepare()
	if err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	a := &agent{health: "/readyz", status: http.StatusOK}
	if err := a.startProxy(ctx, server); err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	if a.Process, err = start(nil, program, args...); err != nil {
		a.end()
		return nil, fmt.Errorf("demo: start %s: %w; set KUBE_APISERVER_BIN to a working kube-apiserver binary", program, err)
	}
	return a, a.waitReady(ctx)
}

// startProxy starts a proxy at a.url that forwards requests to server with its bearer
// token. The server need not be running yet.
func (a *agent) startProxy(ctx context.Context, server servers.APIServer) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	a.url = "http://" + listener.Addr().String()
	a.proxy = &http.Server{ReadHeaderTimeout: timeLimit, Handler: &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "https", Host: fmt.Sprint(server.Host, ":", server.Port)})
			r.Out.Header.Set("Authorization", "Bearer "+server.Token)
		},
		ErrorHandler:  func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
		FlushInterval: -1, // watches are streams
		Transport: &http.Transport{DialTLSContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			config := &tls.Config{RootCAs: server.Roots(), MinVersion: tls.VersionTLS12}
			return (&tls.Dialer{Config: config}).DialContext(ctx, network, address)
		}},
	}}
	a.serving.Go(func() { _ = a.proxy.Serve(listener) }) // returns after end is called
	return nil
}
