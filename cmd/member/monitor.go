package main

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/monitor"
)

// monitorConfig is what flags say about the port for probes and Prometheus.
type monitorConfig struct {
	address  string // "": there is none
	profiles bool
}

func (c *monitorConfig) flags(flags *flag.FlagSet) {
	flags.StringVar(&c.address, "http", "", "`host:port` to serve /livez, /readyz and /metrics on, to whoever reaches it;"+
		" default: they are not served")
	flags.BoolVar(&c.profiles, "pprof", false, "serve Go's profiles on the port of -http as well, at /debug/pprof/")
}

func (c *monitorConfig) check() error {
	if c.address == "" {
		if c.profiles {
			return errors.New("member: -pprof without a port to serve it on; add -http 127.0.0.1:9090")
		}
		return nil
	}
	if _, _, err := net.SplitHostPort(c.address); err != nil {
		return fmt.Errorf("member: -http %q: %w; write it as host:port, such as :9090", c.address, err)
	}
	return nil
}

// serve answers probes and Prometheus about node until stop is called.
func (c *monitorConfig) serve(ctx context.Context, node *cluster.Cluster, secure *tls.Config, logger *slog.Logger) (
	stop func(), err error,
) {
	if c.address == "" {
		return func() {}, nil
	}
	listener, err := listen(ctx, c.address)
	if err != nil {
		return nil, fmt.Errorf("member: -http %s: %w; choose another port", c.address, err)
	}
	handler := monitor.Handler(node, monitor.Config{Profiles: c.profiles, TLS: secure})
	server := newHTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/livez" || r.URL.Path == "/readyz" {
			w = speaking{w}
		}
		handler.ServeHTTP(w, r)
	}))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			logger.Error("probes and Prometheus are not answered any more", "error", err)
		}
	}()
	logger.Info("monitoring", "url", "http://"+listener.Addr().String()+"/metrics")
	return func() {
		_ = server.Close()
		<-ended
	}, nil
}

// speaking has errors be in the words of who runs this program.
type speaking struct{ http.ResponseWriter }

func (s speaking) Write(text []byte) (int, error) {
	if _, err := s.ResponseWriter.Write([]byte(spoken(string(text)))); err != nil {
		return 0, err
	}
	return len(text), nil
}
