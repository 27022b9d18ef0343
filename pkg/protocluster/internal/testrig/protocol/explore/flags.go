package main

import (
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/model"
)

// parse parses the flags and writes any errors to w.
func parse(args []string, w io.Writer) (*command, error) {
	c := new(command)
	f := flag.NewFlagSet("explore", flag.ContinueOnError)
	f.SetOutput(w)
	f.BoolVar(&c.all, "all", false, "explore every configuration and every mutation")
	f.BoolVar(&c.short, "short", false, "explore the quick configurations and every mutation")
	f.BoolVar(&c.list, "list", false, "list the mutations")
	f.IntVar(&c.walk, "walk", 0, "take random walks of this many steps instead of searching")
	f.DurationVar(&c.time, "time", 10*time.Second, "total duration of the random walks")
	f.IntVar(&c.limits.workers, "workers", workers(), "number of search goroutines")
	f.Uint64Var(&c.limits.seed, "seed", 1, "seed for the state hash and the random walks")
	memory := f.Float64("memory", 6, "memory limit for a search, in GiB")
	configFlags(f, &c.config)
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	c.limits.memory = int64(*memory * (1 << 30))
	f.Visit(func(g *flag.Flag) {
		own := []string{"all", "short", "list", "walk", "time", "workers", "seed", "memory", "mutation"}
		c.bounded = c.bounded || !slices.Contains(own, g.Name)
	})
	if f.NArg() > 0 {
		_, err := fmt.Fprintf(w, "explore: unexpected arguments %q; see -help\n", f.Args())
		return nil, fmt.Errorf("explore: arguments: %w", err)
	}
	return c, nil
}

// configFlags defines the flags that describe a single configuration.
func configFlags(f *flag.FlagSet, c *model.Config) {
	f.IntVar(&c.Nodes, "nodes", 0, "number of nodes, at most 4 (default 3)")
	f.IntVar(&c.Initial, "initial", 0, "number of members in the first view (default all)")
	f.IntVar(&c.Changes, "changes", 0, "maximum number of view changes (default unlimited)")
	f.IntVar(&c.Window, "window", 0, "maximum number of views in use at a time (default 3, or enough for -changes)")
	f.IntVar(&c.Lease, "lease", 0, "L in ticks (default 2)")
	f.IntVar(&c.Horizon, "horizon", 0, "T_store in ticks (default: the store is always reachable)")
	f.IntVar(&c.Batch, "batch", 0, "maximum number of members affected by one change (default 1)")
	f.StringVar(&c.Ranking, "rank", "", "the nodes in order of preference as the identity's owner")
	f.StringVar(&c.Plan, "plan", "", "the view changes, such as -0+3,~1: -0 removes, +3 admits, ~1 marks as leaving, !12 overrides")
	f.BoolVar(&c.Leaving, "leaving", false, "allow members to leave gracefully")
	f.BoolVar(&c.Ending, "ending", false, "allow processes to exit provably")
	f.BoolVar(&c.Override, "override", false, "allow overrides; requires -horizon")
	f.BoolVar(&c.Cancel, "cancel", false, "allow overrides to be canceled")
	f.BoolVar(&c.FullHistory, "full-history", false, "require barriers from all earlier owners, without pruning completed views")
	f.BoolVar(&c.Audit, "audit", false, "also check the invariants of each step: grants, epochs, exclusions, tokens and removals")
	f.BoolVar(&c.Plain, "plain", false, "disable state-space reduction")
	f.Func("store", "who grants leases: council, store or never (default council)", func(s string) error {
		for m := model.StoreThird; m <= model.StoreNever; m++ {
			if m.String() == s {
				c.Store = m
				return nil
			}
		}
		return fmt.Errorf("must be council, store or never")
	})
	f.Func("variant", "comma-separated variants that should be safe: grants-outlive-views, override-closes, "+
		"leaving-do-not-vote", func(s string) error {
		for name := range strings.SplitSeq(s, ",") {
			i := slices.Index([]string{"grants-outlive-views", "override-closes", "leaving-do-not-vote"}, name)
			if i < 0 {
				return fmt.Errorf("unknown variant %q", name)
			}
			c.Variant |= 1 << i
		}
		return nil
	})
	f.Func("mutation", "the safety rule to disable; see -list", func(s string) error {
		for m := range model.Mutations() {
			if m.String() == s {
				c.Mutation = m
				return nil
			}
		}
		return fmt.Errorf("unknown mutation; see -list")
	})
}
