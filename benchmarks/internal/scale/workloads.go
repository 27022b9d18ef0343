package scale

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/process"
)

const kind = "idler" // the kind of the virtual actors

// A group is the members of one cluster, all in this process.
type group interface {
	// add starts n members and waits until they have joined.
	add(ctx context.Context, n int) error
	// agreed reports whether every member's view has the given size.
	agreed(members int) bool
	// activate activates a virtual actor through the first member.
	activate(ctx context.Context, identity string) error
}

// A groupFactory creates an empty group that can grow to the given size.
type groupFactory func(members int) (group, error)

// factories holds each contender's groupFactory.
var factories = map[string]groupFactory{bench.Protocluster: newStrict, bench.ProtoActor: newProtoActor, bench.Eventual: newEventual}

// Workloads returns the workloads of this package.
func Workloads(quick bool) []bench.Workload {
	sizes, grains := []int{3, 10, 30, 100}, []int{1_000, 10_000, 100_000, 1_000_000}
	if quick {
		sizes, grains = sizes[:1], grains[:1]
	}
	var all []bench.Workload
	for _, n := range sizes {
		all = append(all, members(n, quick))
	}
	for _, n := range grains {
		all = append(all, idle(n))
	}
	return all
}

// Servers returns the measuring processes, keyed by workload and contender.
func Servers() map[string]process.Server {
	servers := make(map[string]process.Server)
	for name, g := range factories {
		servers["members/"+name] = serve(g, measureMembers)
		servers["grains/"+name] = serve(g, measureGrains)
	}
	return servers
}

// measure measures n members, or one member with n virtual actors. window is the
// observation time.
type measure func(ctx context.Context, newGroup groupFactory, n int, window time.Duration) (bench.Sample, error)

// serve returns a server that reports one measurement. Its arguments are n and window.
func serve(newGroup groupFactory, measure measure) process.Server {
	return func(ctx context.Context, args []string, ready func(string)) error {
		n, err := strconv.Atoi(args[0])
		if err != nil {
			return err
		}
		window, err := time.ParseDuration(args[1])
		if err != nil {
			return err
		}
		sample, err := measure(ctx, newGroup, n, window)
		if err == nil {
			ready(strings.Trim(fmt.Sprint([]float64(sample)), "[]"))
		}
		return err // the members stop when the process exits
	}
}

// contenders returns the named contenders, which start a new process for each run.
func contenders(what string, n int, window time.Duration, names ...string) []bench.Contender {
	var all []bench.Contender
	for _, name := range names {
		run := func(ctx context.Context) (bench.Sample, error) {
			out, err := process.Output(ctx, what+"/"+name, strconv.Itoa(n), window.String())
			if err != nil {
				return nil, err
			}
			return parse(out)
		}
		all = append(all, bench.Contender{Name: name, Open: func(context.Context) (*bench.Instance, error) {
			return &bench.Instance{Run: run}, nil
		}})
	}
	return all
}

func parse(out string) (bench.Sample, error) {
	var sample bench.Sample
	for field := range strings.FieldsSeq(out) {
		v, err := strconv.ParseFloat(field, 64)
		if err != nil {
			return nil, err
		}
		sample = append(sample, v)
	}
	return sample, nil
}
