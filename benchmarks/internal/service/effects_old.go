//go:build noeffects

package service

import "github.com/protocluster/workshop/benchmarks/internal/bench"

// Effects returns no workloads, because this version of the library has no outbox.
func Effects(bool) []bench.Workload { return nil }
