package main

import (
	"context"
	"fmt"
	"net/http"

	"github.com/protocluster/workshop/cmd/internal/ports"
)

// startEtcd starts a single etcd server that stores its data in dir.
func startEtcd(ctx context.Context, program, dir string) (*agent, error) {
	free, err := ports.Free(ctx, 2)
	if err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	peer := fmt.Sprint("http://127.0.0.1:", free[1])
	a := &agent{process: process{name: "etcd"}, url: fmt.Sprint("http://127.0.0.1:", free[0]), health: "/health", status: http.StatusOK}
	err = a.start(func(string) {}, program, "--data-dir", dir, "--log-level", "warn",
		"--listen-client-urls", a.url, "--advertise-client-urls", a.url,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	if err != nil {
		return nil, fmt.Errorf("demo: start %s: %w; set ETCD_BIN to a working etcd binary", program, err)
	}
	return a, a.waitReady(ctx)
}
