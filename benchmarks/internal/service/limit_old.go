//go:build noedition || nolimit

package service

import "github.com/protocluster/workshop/benchmarks/internal/bench"

// limitWorkloads returns no workloads, because this version of the library has no limits.
func (effects) limitWorkloads() []bench.Workload { return nil }
