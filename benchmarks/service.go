//go:build !released

package main

import (
	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/service"
)

// services returns the workloads that need packages missing from the library's first
// release.
func services(quick bool) []bench.Workload {
	return append(service.Workloads(quick), service.Effects(quick)...)
}
