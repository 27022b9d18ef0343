// Command explore is a bounded model checker for the sealed-view protocol. It reports
// whether two nodes can ever serve the same identity.
//
//	explore -all                      every configuration and every mutation
//	explore -short                    the subset that make check runs
//	explore -mutation no-r2           show how the protocol fails without rule R2
//	explore -nodes 4 -plan +3,-0      one configuration
//	explore -walk 60 -time 10s        random walks instead of a search
//	explore -list                     list the mutations
//
// The exit status is 1 if a configuration violates an invariant or a mutation goes
// undetected, and 2 for a usage error.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/explore/search"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/model"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt) //nolint:forbidigo // main creates the root context
	defer stop()
	debug.SetGCPercent(25)                               // most of the heap stays live until the end
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr)) //nolint:forbidigo // main sets the exit status
}

// command holds the parsed flags.
type command struct {
	all, short, list bool
	walk             int
	time             time.Duration
	limits           limits
	config           model.Config
	bounded          bool // flags set the configuration; otherwise a mutation uses its own
	out              io.Writer
	stderr           *os.File
}

func run(ctx context.Context, args []string, out io.Writer, stderr *os.File) int {
	c, err := parse(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	if err != nil {
		return 2
	}
	c.out, c.stderr = out, stderr
	var good bool
	switch {
	case c.list:
		good = true
		for m := range model.Mutations() {
			_, _ = fmt.Fprintf(out, "%-24s removes %s\n", m, m.Removes())
		}
	case c.all || c.short:
		good, err = c.suite(ctx)
	default:
		good, err = c.one(ctx)
	}
	if err != nil {
		_, _ = fmt.Fprintln(stderr, err)
		return 2
	}
	if !good {
		return 1
	}
	return 0
}

// suite explores the catalog and checks that every mutation is detected.
func (c *command) suite(ctx context.Context) (bool, error) {
	var outcomes []outcome
	for _, e := range catalog() {
		if !c.all && !e.short {
			continue
		}
		o, err := c.explore(ctx, e.config)
		if err != nil {
			return false, err
		}
		outcomes = append(outcomes, o)
		if o.Wrong != "" {
			c.violation(o)
		}
	}
	var tried atomic.Int64
	stop := watch(c.stderr, func(time.Time) string { return fmt.Sprintf("mutations: %d tried", tried.Load()) })
	broken, err := checkMutations(ctx, c.limits, &tried)
	stop()
	if err != nil {
		return false, err
	}
	hold := writeConfigurations(c.out, outcomes)
	_, _ = fmt.Fprintln(c.out)
	found := writeMutations(c.out, broken)
	return hold && found, nil
}

// one searches or randomly walks the configuration given by the flags.
func (c *command) one(ctx context.Context) (bool, error) {
	config := c.config
	if config.Mutation != model.None && !c.bounded {
		config = caseOf(config.Mutation)
	}
	o, err := c.explore(ctx, config)
	if err != nil {
		return false, err
	}
	if o.Wrong != "" {
		c.violation(o)
	}
	switch {
	case config.Mutation != model.None:
		return writeMutations(c.out, []outcome{o}), nil
	case c.walk > 0:
		_, _ = fmt.Fprintf(c.out, "%d walks, %d steps in %v\n", o.States, o.Transitions, o.Elapsed.Round(time.Millisecond))
		return o.Wrong == "", nil
	}
	return writeConfigurations(c.out, []outcome{o}), nil
}

func (c *command) explore(ctx context.Context, config model.Config) (outcome, error) {
	p, err := newProtocol(config)
	if err != nil {
		return outcome{}, err
	}
	progress := new(search.Progress)
	stop := watch(c.stderr, pace(p.Config().String(), progress))
	defer stop()
	switch {
	case c.walk > 0:
		return randomWalk(ctx, p, c.walk, c.time, c.limits, progress), nil
	case config.Mutation != model.None:
		return shortest(ctx, p, c.limits, progress), nil
	}
	return explore(ctx, p, c.limits, progress), nil
}

// violation prints a counterexample.
func (c *command) violation(o outcome) {
	config := o.protocol.Config()
	if config.Mutation != model.None {
		_, _ = fmt.Fprintf(c.out, "%v removes %s\n", config.Mutation, config.Mutation.Removes())
	}
	_, _ = fmt.Fprintf(c.out, "%v\n\n", config)
	if err := writeTimeline(c.out, o.protocol, o.steps); err != nil {
		_, _ = fmt.Fprintln(c.out, err)
	}
	_, _ = fmt.Fprintf(c.out, "\n%s\n\n", o.Wrong)
}

func workers() int { return runtime.GOMAXPROCS(0) }
