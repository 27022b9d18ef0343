package monitor

import (
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"net/http/pprof"
	"os"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Config configures a [Handler]. The zero value is valid.
type Config struct {
	// Gatherer is the source for /metrics, such as your own registry with [NewCollector]
	// registered in it. If it is nil, /metrics serves the node's metrics and those in
	// Prometheus's default registry, which include the standard Go and process metrics.
	Gatherer prometheus.Gatherer
	// TLS is the configuration that the node passes to remote.WithTLS. If it is set,
	// /metrics includes member_certificate_expiry_timestamp_seconds.
	TLS *tls.Config
	// Profiles enables /debug/pprof/. Anyone who can reach it can make the process
	// spend CPU time on profiling. The cmdline endpoint omits the arguments.
	Profiles bool
}

// Handler returns a handler that serves the probes and metrics of node. It works before
// the node joins and after it leaves, and is safe for concurrent use.
func Handler(node *cluster.Cluster, config Config) http.Handler {
	metrics := config.Gatherer
	if metrics == nil {
		registry := prometheus.NewRegistry()
		registry.MustRegister(NewCollector(node), collectors.NewBuildInfoCollector())
		metrics = prometheus.Gatherers{registry, prometheus.DefaultGatherer} // if both have a series, the first one is served
	}
	if config.TLS != nil {
		registry := prometheus.NewRegistry()
		registry.MustRegister(expiry(config.TLS))
		metrics = prometheus.Gatherers{metrics, registry}
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", probe("alive", func() error {
		if check := node.Ready(); errors.Is(check, cluster.ErrStranded) {
			return check
		}
		return nil
	}))
	mux.HandleFunc("GET /readyz", probe("ready", node.Ready))
	mux.Handle("GET /metrics", promhttp.HandlerFor(metrics, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}))
	if config.Profiles {
		mux.HandleFunc("/debug/pprof/", pprof.Index)
		mux.HandleFunc("/debug/pprof/cmdline", cmdline)
		mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
		mux.Handle("/debug/pprof/symbol", http.MaxBytesHandler(http.HandlerFunc(pprof.Symbol), 1<<20))
		mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	}
	return mux
}

// cmdline is like [pprof.Cmdline], but omits the arguments, which may contain secrets.
func cmdline(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, os.Args[0])
}

// probe returns a handler that responds with the given text, or with 503 and the error if
// the check fails.
func probe(text string, check func() error) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if err := check(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, text+"\n") // the client may have disconnected
	}
}
