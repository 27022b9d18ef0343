// Command benchmarks compares this library with protoactor-go and with baselines that use
// no actors. See README.md, or run it with -help.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/cluster"
	"github.com/protocluster/workshop/benchmarks/internal/growth"
	"github.com/protocluster/workshop/benchmarks/internal/isolate"
	"github.com/protocluster/workshop/benchmarks/internal/local"
	"github.com/protocluster/workshop/benchmarks/internal/process"
	"github.com/protocluster/workshop/benchmarks/internal/processors"
	"github.com/protocluster/workshop/benchmarks/internal/remote"
	"github.com/protocluster/workshop/benchmarks/internal/report"
	"github.com/protocluster/workshop/benchmarks/internal/scale"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	err := begin(ctx, os.Args[1:])
	switch {
	case errors.Is(err, flag.ErrHelp):
	case err != nil:
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// begin runs the benchmarks, or a server if this is a subprocess.
func begin(ctx context.Context, args []string) error {
	if len(args) < 2 || args[0] != process.Command {
		return run(ctx, args, os.Stdout, os.Stderr)
	}
	server, ok := servers()[args[1]]
	if !ok {
		return fmt.Errorf("benchmarks: unknown server %q", args[1])
	}
	cpu, allocs := os.Getenv(serverProfile), os.Getenv(serverAllocs)
	if args[1] == isolate.Server {
		cpu, allocs = os.Getenv(contenderProfile), ""
	}
	writeAllocations := profileAllocations(allocs)
	stopProfile, err := profile(cpu)
	if err != nil {
		return err
	}
	defer stopProfile()
	return errors.Join(process.Serve(ctx, server, args[2:]), writeAllocations())
}

// workloads returns all workloads.
func workloads(quick bool) []bench.Workload {
	all := slices.Concat(local.Workloads(quick), remote.Workloads(quick), cluster.Workloads(quick))
	limited := processors.Workloads(all, map[string]string{
		"local/tell/8to8": "local messages", "local/ask/64to64": "local requests", "cluster/request/half/64": "cluster requests",
	})
	return slices.Concat(all, pathWorkloads(quick), services(quick), scale.Workloads(quick), limited)
}

// retired names the workloads that no longer exist, so that -write removes their archived results.
var retired = []string{"service/sqlite", "service/postgres"}

// servers returns the servers that run in subprocesses, keyed by name.
func servers() map[string]process.Server {
	all := remote.Servers()
	maps.Copy(all, cluster.Servers())
	maps.Copy(all, scale.Servers())
	maps.Copy(all, pathServers())
	all[isolate.Server] = isolate.Serve(find)
	return all
}

// isolated returns w with each contender in its own process.
func isolated(w bench.Workload, quick bool) bench.Workload {
	contenders := w.Contenders
	w.Contenders = nil
	for _, c := range contenders {
		w.Contenders = append(w.Contenders, isolate.Contender(os.Args[0], c.Name, w.Name, c.Name, strconv.FormatBool(quick)))
	}
	return w
}

// find returns the contender identified by args, which come from isolated.
func find(args []string) (bench.Contender, error) {
	if len(args) == 3 {
		for _, w := range workloads(args[2] == "true") {
			for _, c := range w.Contenders {
				if w.Name == args[0] && c.Name == args[1] {
					return c, nil
				}
			}
		}
	}
	return bench.Contender{}, fmt.Errorf("benchmarks: unknown contender %q", args)
}

// run runs the workloads that args select, printing results to out and progress to log.
// It returns an error if any contender fails.
func run(ctx context.Context, args []string, out, log io.Writer) error {
	f, err := parseFlags(args, log)
	if err != nil {
		return err
	}
	chosen := f.choose(workloads(f.quick))
	if len(chosen) == 0 {
		return errors.New("benchmarks: nothing matches -run and -contenders; use -list to see the names (with make, write $ as $$)")
	}
	if f.list {
		for _, w := range chosen {
			fmt.Fprintln(out, w.Name)
		}
		return nil
	}
	if f.page != "" {
		if _, _, err := report.Around(f.page); err != nil {
			return err // fail now rather than after measuring
		}
	}
	err = errors.Join(os.Setenv(contenderProfile, f.cpuProfile), os.Setenv(serverProfile, f.serverProfile),
		os.Setenv(serverAllocs, f.serverAllocs))
	if err != nil {
		return err
	}
	f.options.Progress = progress(log)
	if f.against != "" {
		return compare(ctx, chosen, f, out)
	}
	results := measure(ctx, chosen, f)
	if err := report.Text(out, report.Tables(results)); err != nil {
		return err
	}
	err = failures(results)
	if f.page != "" && ctx.Err() == nil {
		err = errors.Join(err, write(f, results))
	}
	return err
}

// write updates the page and its charts. Workloads that were not run keep their archived
// results.
func write(f *flags, results []bench.Result) error {
	var names []string
	for _, w := range workloads(f.quick) {
		names = append(names, w.Name)
	}
	results, err := bench.Archive(beside(f.page, ".json"), results, names, retired...)
	if err != nil {
		return err
	}
	m := report.Measured{Results: results, Machine: report.Machine(),
		Versions: report.Versions("github.com/asynkron/protoactor-go", "google.golang.org/grpc", "google.golang.org/protobuf",
			"github.com/riverqueue/river", "github.com/dbos-inc/dbos-transact-golang", "github.com/jackc/pgx/v5", "modernc.org/sqlite")}
	if curves := growth.Curves(results); len(curves) > 0 {
		m.Picture = beside(filepath.Base(f.page), ".svg")
		err = draw(beside(f.page, ".svg"), func(w io.Writer) error { return growth.Picture(w, curves) })
	}
	if report.HasLeads(results) {
		m.Chart = beside(filepath.Base(f.page), "-summary.svg")
		err = errors.Join(err, draw(beside(f.page, "-summary.svg"), func(w io.Writer) error { return report.Chart(w, results) }))
	}
	return errors.Join(err, m.Write(f.page))
}

// draw replaces file with a picture, unless drawing it fails.
func draw(file string, picture func(io.Writer) error) error {
	var b bytes.Buffer
	if err := picture(&b); err != nil {
		return err
	}
	return os.WriteFile(file, b.Bytes(), 0o644)
}

// beside returns the path of page with a different extension.
func beside(page, extension string) string {
	return strings.TrimSuffix(page, filepath.Ext(page)) + extension
}

func measure(ctx context.Context, chosen []bench.Workload, f *flags) []bench.Result {
	var results []bench.Result
	for _, w := range chosen {
		if ctx.Err() == nil {
			results = append(results, bench.Run(ctx, isolated(w, f.quick), f.options))
		}
	}
	return results
}

func failures(results []bench.Result) error {
	var errs []error
	for _, r := range results {
		errs = append(errs, r.Err())
	}
	return errors.Join(errs...)
}

// progress returns a function that logs at most one progress line every two seconds.
func progress(log io.Writer) func(text string) {
	const interval = 2 * time.Second
	start := time.Now()
	said := start.Add(-interval)
	return func(text string) {
		if now := time.Now(); now.Sub(said) >= interval {
			said = now
			fmt.Fprintf(log, "%6.1fs  %s\n", now.Sub(start).Seconds(), text)
		}
	}
}
