//go:build noedition

package service

import "github.com/protocluster/workshop/benchmarks/internal/bench"

// editionWorkloads returns no workloads, because this version of the library has no editions.
func (effects) editionWorkloads() []bench.Workload { return nil }
