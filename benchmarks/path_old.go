//go:build noedition

package main

import (
	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/process"
)

func pathWorkloads(bool) []bench.Workload { return nil }

func pathServers() map[string]process.Server { return nil }
