// Command simulate runs package sealedview against a simulated network, store and clocks,
// once per seed. If a run violates a guarantee, it prints the last events and a command
// that replays the run.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/sim"
)

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1) //nolint:forbidigo // main sets the exit status
	}
}

func run(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("simulate", flag.ContinueOnError)
	mode := flags.String("mode", "safety", "safety (faults throughout) or liveness (faults, then recovery)")
	profile := flags.String("profile", "", "faults, churn, majority, backup, full, calm or rolling (default: chosen by the seed)")
	seed := flags.Uint64("seed", 1, "the first seed")
	seeds := flags.Uint64("seeds", 1, "number of consecutive seeds")
	workers := flags.Int("workers", runtime.GOMAXPROCS(0), "number of parallel runs")
	rate := flags.Int("rate", 0, "maximum clock rate error in ppm (default: chosen by the seed, within the drift bound)")
	delays := flags.Bool("delays", true, "let the seed choose the members' removal delays")
	trace := flags.Bool("trace", false, "print every event")
	if err := flags.Parse(args); err != nil {
		return err
	}
	config := sim.Config{Mode: sim.Mode(*mode), Profile: sim.Profile(*profile), Rate: *rate, Delays: *delays}
	if *trace {
		config.Trace, *workers = out, 1
	}
	return runAll(config, *seed, *seeds, *workers, out)
}

// runAll runs the seeds and prints any violations and the simulation speed.
func runAll(config sim.Config, first, seeds uint64, workers int, out io.Writer) error {
	var next, broken atomic.Uint64
	var mu sync.Mutex
	var nodes float64
	var wait sync.WaitGroup
	begin := time.Now()
	for range workers {
		wait.Go(func() {
			for i := next.Add(1) - 1; i < seeds; i = next.Add(1) - 1 {
				c := config
				c.Seed = first + i
				r := sim.Run(c)
				mu.Lock()
				nodes += r.NodeSeconds
				if r.Fault != "" || seeds == 1 {
					fmt.Fprintln(out, r)
				}
				mu.Unlock()
				if r.Fault != "" {
					broken.Add(1)
				}
			}
		})
	}
	wait.Wait()
	took := time.Since(begin)
	fmt.Fprintf(out, "%d seeds, %.0f node-seconds in %v (%.0f per second)\n",
		seeds, nodes, took.Round(time.Millisecond), nodes/took.Seconds())
	if n := broken.Load(); n > 0 {
		return fmt.Errorf("%d of %d seeds violated a guarantee", n, seeds)
	}
	return nil
}
