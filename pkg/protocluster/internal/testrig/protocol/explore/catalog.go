package main

import "github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/model"

// entry is a configuration to explore.
type entry struct {
	config model.Config
	short  bool // included in -short
}

// catalog returns the configurations that -all explores. They allow unlimited view
// changes where the state space is small enough, a few arbitrary changes, or a specific
// sequence of changes that exercises a rule. Rankings that differ only in symmetric nodes
// are listed once.
func catalog() []entry {
	var list []entry
	short := func(c model.Config) { list = append(list, entry{c, true}) }
	long := func(c model.Config) { list = append(list, entry{c, false}) }
	overridden := func(c model.Config) model.Config {
		c.Horizon, c.Override, c.Cancel = 2, true, true
		return c
	}

	// Unlimited view changes.
	short(model.Config{Nodes: 2})
	short(model.Config{Nodes: 2, Store: model.StoreNever})
	short(model.Config{Nodes: 2, Variant: model.GrantsOutliveViews})
	long(overridden(model.Config{Nodes: 2}))
	long(overridden(model.Config{Nodes: 2, Variant: model.OverrideCloses}))
	long(model.Config{Nodes: 2, Leaving: true})
	short(model.Config{Nodes: 3, Store: model.StoreOnly})
	long(model.Config{Nodes: 3, Store: model.StoreOnly, Window: 4, Leaving: true})
	long(model.Config{Nodes: 3, Window: 2})

	// One or two arbitrary changes.
	short(model.Config{Nodes: 3, Changes: 1, Lease: 3})
	short(overridden(model.Config{Nodes: 2, Changes: 2}))
	short(model.Config{Nodes: 3, Changes: 2})
	long(overridden(model.Config{Nodes: 3, Changes: 2}))
	for _, ranking := range []string{"012", "021", "201"} {
		c := model.Config{Nodes: 3, Initial: 2, Changes: 2, Ranking: ranking}
		list = append(list, entry{c, ranking == "012"})
	}
	long(overridden(model.Config{Nodes: 3, Initial: 2, Changes: 2}))
	short(model.Config{Nodes: 3, Changes: 1, Batch: 2, FullHistory: true})
	long(model.Config{Nodes: 3, Changes: 2, Batch: 2, FullHistory: true})

	list = append(list, endings()...)

	// Consecutive joins, swaps, leaves and four nodes.
	short(model.Config{Nodes: 4, Initial: 3, Plan: "+3,-0", Ranking: "3012"})
	short(model.Config{Nodes: 4, Initial: 3, Plan: "-1+3,-0"})
	short(model.Config{Nodes: 4, Initial: 2, Plan: "+2,-1+3", Ranking: "3201"})
	short(model.Config{Nodes: 4, Plan: "-0,-1"})
	short(overridden(model.Config{Nodes: 4, Initial: 3, Plan: "!23,-2", Ranking: "3021"}))
	short(model.Config{Nodes: 3, Initial: 2, Plan: "+2,-1~2", Ranking: "201", Leaving: true})
	short(model.Config{Nodes: 3, Plan: "~0,-0", Leaving: true})
	short(model.Config{Nodes: 3, Plan: "~0,-0,-1", Leaving: true, Variant: model.LeavingDoNotVote})
	long(model.Config{Nodes: 3, Initial: 1, Plan: "+1,+2,-0", Ranking: "210"})
	long(model.Config{Nodes: 3, Initial: 2, Plan: "+2,~1,-0", Ranking: "201", Leaving: true})
	long(model.Config{Nodes: 4, Initial: 2, Plan: "+2,+3,-0", Ranking: "3201"})
	return list
}

// endings returns the configurations in which processes provably exit.
func endings() []entry {
	return []entry{
		{model.Config{Nodes: 2, Ending: true}, true},
		{model.Config{Nodes: 3, Changes: 1, Ending: true, Variant: model.OverrideCloses}, true},
		{model.Config{Nodes: 3, Initial: 2, Changes: 2, Ending: true, Variant: model.OverrideCloses}, false},
		{model.Config{Nodes: 4, Initial: 3, Plan: "!23,-2", Ending: true, Ranking: "3021", Variant: model.OverrideCloses}, true},
		{model.Config{Nodes: 3, Changes: 2, Horizon: 2, Override: true, Cancel: true, Ending: true, Variant: model.OverrideCloses}, false},
		{model.Config{Nodes: 3, Window: 2, Ending: true}, false},
	}
}
