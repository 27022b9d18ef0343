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

// Config says what a Handler serves. Zero fields mean the defaults.
type Config struct {
	// Gatherer is what /metrics shows, such as a registry of the program's own to
	// which NewCollector's metrics were added; nil means these, those of Go's runtime
	// and those of the process.
	Gatherer prometheus.Gatherer
	// TLS is what the node has in remote.WithTLS. With it /metrics also tells when the
	// certificate runs out, as member_certificate_expiry_timestamp_seconds; nil: it does not.
	TLS *tls.Config
	// Profiles enables /debug/pprof/. Anyone who can reach it can make the process
	// spend CPU time on profiling. The cmdline endpoint omits the arguments.
	Profiles bool
}

// Handler returns what answers probes and Prometheus about node, which need not have
// joined yet. It may be called concurrently, and goes on answering when the node has left.
func Handler(node *cluster.Cluster, config Config) http.Handler {
	metrics := config.Gatherer
	if metrics == nil {
		registry := prometheus.NewRegistry()
		registry.MustRegister(NewCollector(node), collectors.NewGoCollector(), collectors.NewBuildInfoCollector(),
			collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
		metrics = registry
	}
	if config.TLS != nil {
		registry := prometheus.NewRegistry()
		registry.MustRegister(expiry(config.TLS))
		metrics = prometheus.Gatherers{metrics, registry}
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", answer("alive", func() error {
		if why := node.Ready(); errors.Is(why, cluster.ErrStranded) {
			return why
		}
		return nil
	}))
	mux.HandleFunc("GET /readyz", answer("ready", node.Ready))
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

// answer says well, or why not.
func answer(well string, why func() error) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if err := why(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, well+"\n") // the prober may have gone
	}
}
