//go:build noeffects

package main

import "github.com/protocluster/workshop/benchmarks/internal/bench"

func services(bool) []bench.Workload { return nil }
