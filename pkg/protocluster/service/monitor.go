package service

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/monitor"
)

// monitorConfig holds the flags of the HTTP server for probes and metrics.
type monitorConfig struct {
	address  string // "" means disabled
	profiles bool
}

func (c *monitorConfig) flags(flags *flag.FlagSet) {
	flags.StringVar(&c.address, "http", "", "`host:port` to serve /livez, /readyz and /metrics on, without "+
		"authentication (default: disabled)")
	flags.BoolVar(&c.profiles, "pprof", false, "serve Go profiles at /debug/pprof/ on the -http port")
}

func (c *monitorConfig) check() error {
	if c.address == "" {
		if c.profiles {
			return errors.New("member: -pprof requires an HTTP port; add -http 127.0.0.1:9090")
		}
		return nil
	}
	if _, _, err := net.SplitHostPort(c.address); err != nil {
		return fmt.Errorf("member: invalid -http %q: %w; use host:port, such as :9090", c.address, err)
	}
	return nil
}

// serve serves node's probes and metrics until stop is called. /readyz fails once ctx is done.
func (c *monitorConfig) serve(ctx context.Context, node *cluster.Cluster, secure *tls.Config, logger *slog.Logger) (
	stop func(), err error,
) {
	if c.address == "" {
		return func() {}, nil
	}
	listener, err := program.Listen(ctx, c.address)
	if err != nil {
		return nil, fmt.Errorf("member: -http %s: %w; choose another port", c.address, err)
	}
	handler := monitor.Handler(node, monitor.Config{Profiles: c.profiles, TLS: secure})
	server := program.NewHTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/readyz" && ctx.Err() != nil {
			w.Header().Set("Cache-Control", "no-store")
			http.Error(w, "shutting down", http.StatusServiceUnavailable)
			return
		}
		if r.URL.Path == "/livez" || r.URL.Path == "/readyz" {
			w = operatorWriter{w}
		}
		handler.ServeHTTP(w, r)
	}))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			logger.Error("monitoring server failed", "error", err)
		}
	}()
	logger.Info("monitoring", "url", "http://"+listener.Addr().String()+"/metrics")
	return func() {
		_ = server.Close()
		<-ended
	}, nil
}

// operatorWriter is a ResponseWriter that replaces library option names with flag names.
type operatorWriter struct{ http.ResponseWriter }

func (s operatorWriter) Write(text []byte) (int, error) {
	if _, err := s.ResponseWriter.Write([]byte(forOperator(string(text)))); err != nil {
		return 0, err
	}
	return len(text), nil
}
