package main

import (
	"context"
	"fmt"
	"net/http"

	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/servers"
)

// startEtcd starts a single etcd server that stores its data in dir.
func startEtcd(ctx context.Context, program, dir string) (*agent, error) {
	free, err := ports.Free(ctx, 2)
	if err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	peer := fmt.Sprint("http://127.0.0.1:", free[1])
	a := &agent{url: fmt.Sprint("http://127.0.0.1:", free[0]), health: "/health", status: http.StatusOK}
	a.Process, err = start(nil, program, append(servers.EtcdArgs(dir, a.url, peer), "--initial-cluster", "default="+peer)...)
	if err != nil {
		return nil, fmt.Errorf("demo: start %s: %w; set ETCD_BIN to a working etcd binary", program, err)
	}
	return a, a.waitReady(ctx)
}
