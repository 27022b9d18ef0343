package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/internal/ledger"
	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// runClient runs a cluster client that sends requests to m.load users until ctx is done.
// It also serves the ledger and the checker's report.
func (m *member) runClient(ctx context.Context, node *cluster.Cluster, connect func() error, logger *slog.Logger) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w := checker.New(m.load)
	records := ledger.New(w)
	served, listener, err := serveLab(ctx, m.observe, w, records)
	if err != nil {
		return err
	}
	defer served.Close()
	if err := connect(); err != nil {
		return err
	}
	observe := listener.Addr().String()
	logger.Info("connected", "cluster", m.setting("cluster"), "users", m.load, "observe", observe)
	var wg sync.WaitGroup
	wg.Go(func() {
		for view := range node.Views(ctx) {
			w.Saw(view.Epoch, memberNames(view))
		}
	})
	requests := &load{node, records, w, newOutageLog(logger.With("observe", observe))}
	wg.Go(func() { requests.run(ctx, m.load) })
	wg.Go(func() { requests.runQuiet(ctx, m.idleTimeout()) })
	wg.Go(func() {
		if err := served.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			logger.Error("ledger and report server failed", "error", err)
			cancel()
		}
	})
	<-ctx.Done()
	wg.Go(func() { _ = served.Close() })
	wg.Wait()
	if err := node.Close(); err != nil {
		return err
	}
	logger.Info("closed")
	return nil
}

// serveLab returns a server and a listener for the ledger, under /ledger/, and the
// checker's report, at /report. The server has no authentication, so address should be on
// a private network.
func serveLab(ctx context.Context, address string, w *checker.Checker, records *ledger.Ledger) (*http.Server, net.Listener, error) {
	listener, err := program.Listen(ctx, address)
	if err != nil {
		return nil, nil, fmt.Errorf("member: -observe %s: %w; choose another port", address, err)
	}
	mux := http.NewServeMux()
	mux.Handle("/ledger/", http.StripPrefix("/ledger", records.Handler()))
	mux.HandleFunc("GET /healthy", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /report", func(rw http.ResponseWriter, r *http.Request) { serveReport(rw, r, w) })
	return program.NewHTTPServer(mux), listener, nil
}

// serveReport responds with the checker's report. The optional query parameter "since" is
// an RFC 3339 time at which the report starts.
func serveReport(rw http.ResponseWriter, r *http.Request, w *checker.Checker) {
	var since time.Time
	if text := r.URL.Query().Get("since"); text != "" {
		var err error
		if since, err = time.Parse(time.RFC3339Nano, text); err != nil {
			http.Error(rw, "invalid since parameter; use a time such as 2026-01-02T15:04:05Z", http.StatusBadRequest)
			return
		}
	}
	rw.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(rw).Encode(w.Report(since)) // fails only if the client has disconnected
}

// memberNames returns the names of the members that are up.
func memberNames(view *cluster.View) []string {
	var names []string
	for _, m := range view.Members {
		if m.Status == cluster.Up {
			names = append(names, memberName(m.Address))
		}
	}
	return names
}

// memberName returns the first label of the host name in address, such as member-1 for
// member-1.lab:7000. If the host is an IP address, it returns address unchanged.
func memberName(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil || net.ParseIP(host) != nil {
		return address
	}
	name, _, _ := strings.Cut(host, ".")
	return name
}
