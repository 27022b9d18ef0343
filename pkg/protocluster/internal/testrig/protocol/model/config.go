package model

import (
	"errors"
	"fmt"
	"strings"
)

// MaxViews is the maximum number of views in a state.
const MaxViews = 7

// StoreMode selects when the store is a voter.
type StoreMode uint8

// The store modes.
const (
	StoreThird StoreMode = iota // as the third voter in a cluster of two, as implemented
	StoreOnly                   // as the only voter, which keeps searches over many view changes small
	StoreNever                  // never, so two members need each other's grants
)

func (m StoreMode) String() string {
	return [...]string{"council", "store", "never"}[m]
}

// Config sets the bounds of a model. Each field documents its default.
type Config struct {
	// Nodes is the number of nodes, at most 4. The default is 3.
	Nodes int
	// Initial is the number of members in the first view, starting from node 0. The
	// default is all nodes.
	Initial int
	// Changes limits the number of view changes. Zero means no limit, although Window
	// still applies.
	Changes int
	// Window limits the number of views in use at a time. The default is Changes+1, or 3
	// if Changes is zero.
	Window int
	// Lease is L in ticks, at most 7. The default is 2.
	Lease int
	// Horizon is T_store in ticks, at most 12. Zero means that the store is always
	// reachable, so view confirmations never expire, time alone never closes a view, and
	// overrides are impossible.
	Horizon int
	// Store selects when the store votes. The default is StoreThird.
	Store StoreMode
	// Ranking lists the nodes in order of preference as the identity's owner. The default
	// is numerical order.
	Ranking string
	// Plan fixes the sequence of view changes, separated by commas. A change is one or
	// more of -0 (remove node 0), +3 (admit node 3), ~0 (mark node 0 as leaving) and !12
	// (override, leaving nodes 1 and 2). An empty plan allows any changes.
	Plan string
	// Batch limits the number of members that one change may remove, admit or mark. The
	// default is 1. It does not apply to a Plan.
	Batch int
	// Leaving allows members to leave gracefully.
	Leaving bool
	// Ending allows processes to exit provably. Otherwise, a dead node is simply one that
	// takes no steps.
	Ending bool
	// Override allows overrides. It requires a Horizon.
	Override bool
	// Cancel allows an override to be canceled.
	Cancel bool
	// FullHistory requires barriers from the owners in all views, not just those since
	// the last complete view.
	FullHistory bool
	// Variant modifies the protocol in ways that should be safe.
	Variant Variant
	// Mutation disables one safety rule.
	Mutation Mutation
	// Audit also checks the invariants of each step, which slows the search.
	Audit bool
	// Plain disables state-space reduction in the Expander.
	Plain bool
}

// Variant is a set of protocol modifications that should preserve safety.
type Variant uint8

// The variants.
const (
	// GrantsOutliveViews lets a member count grants from the previous view, if they came
	// from voters of both views.
	GrantsOutliveViews Variant = 1 << iota
	// OverrideCloses treats the view before an override as closed immediately.
	OverrideCloses
	// LeavingDoNotVote chooses the voters from the members that are not leaving.
	LeavingDoNotVote
)

// change is a single view change.
type change struct{ remove, join, leave, force Set }

// withDefaults returns c with defaults filled in, its parsed plan, and an error that
// lists every invalid setting.
func (c Config) withDefaults() (Config, []change, error) {
	var faults []error
	bound := func(name string, field *int, zero, least, most int) {
		if *field == 0 {
			*field = zero
		}
		if *field < least || *field > most {
			faults = append(faults, fmt.Errorf("model: %s is %d; it must be from %d to %d", name, *field, least, most))
		}
	}
	bound("Nodes", &c.Nodes, 3, 1, Nodes)
	bound("Initial", &c.Initial, c.Nodes, 1, c.Nodes)
	plan, err := parsePlan(c.Plan, c.Nodes)
	if err != nil {
		faults = append(faults, err)
	}
	if len(plan) > 0 {
		c.Changes = len(plan)
	}
	window := 3
	if c.Changes > 0 {
		window = c.Changes + 1
	}
	bound("Window", &c.Window, window, 2, MaxViews)
	bound("Lease", &c.Lease, 2, 1, 7)
	bound("Horizon", &c.Horizon, 0, 0, 12)
	bound("Batch", &c.Batch, 1, 1, Nodes)
	if c.Override && c.Horizon == 0 {
		faults = append(faults, errors.New("model: Override needs a Horizon"))
	}
	if c.Ranking == "" {
		c.Ranking = "0123"[:min(max(c.Nodes, 1), Nodes)]
	}
	if ranking, err := parseNodes(c.Ranking, c.Nodes); err != nil || len(c.Ranking) != c.Nodes || ranking.Len() != c.Nodes {
		faults = append(faults, fmt.Errorf("model: ranking %q must list each of the %d nodes exactly once", c.Ranking, c.Nodes))
	}
	return c, plan, errors.Join(faults...)
}

func parsePlan(plan string, nodes int) ([]change, error) {
	if plan == "" {
		return nil, nil
	}
	var changes []change
	for entry := range strings.SplitSeq(plan, ",") {
		c, err := parseChange(entry, nodes)
		if err != nil {
			return nil, fmt.Errorf("model: plan entry %q is not a change such as -0+3, ~1 or !12: %w", entry, err)
		}
		changes = append(changes, c)
	}
	return changes, nil
}

func parseChange(entry string, nodes int) (change, error) {
	var c change
	fields := map[rune]*Set{'-': &c.remove, '+': &c.join, '~': &c.leave, '!': &c.force}
	var field *Set
	for _, d := range entry {
		if f, ok := fields[d]; ok {
			field = f
			continue
		}
		node, err := parseNodes(string(d), nodes)
		if err != nil || field == nil {
			return c, errors.Join(err, errors.New("nodes must follow one of the operators in \"-+~!\""))
		}
		*field |= node
	}
	if c == (change{}) || strings.ContainsAny(entry[len(entry)-1:], "-+~!") {
		return c, errors.New("each of -+~! must be followed by nodes")
	}
	return c, nil
}

func parseNodes(digits string, nodes int) (Set, error) {
	var s Set
	for _, d := range digits {
		if d < '0' || int(d-'0') >= nodes {
			return 0, fmt.Errorf("model: %q is not one of %d nodes", d, nodes)
		}
		s |= setOf(int(d - '0'))
	}
	return s, nil
}

// String describes the settings that differ from the defaults, using the names of the
// explorer's flags.
func (c Config) String() string {
	s := fmt.Sprintf("%d nodes", c.Nodes)
	add := func(when bool, format string, args ...any) {
		if when {
			s += fmt.Sprintf(format, args...)
		}
	}
	add(c.Initial != c.Nodes && c.Initial != 0, ", %d initial", c.Initial)
	add(c.Plan != "", ", plan %s", c.Plan)
	add(c.Plan == "" && c.Changes > 0, ", %d changes", c.Changes)
	add(c.Plan == "" && c.Changes == 0, ", any changes, window %d", c.Window)
	add(c.Batch > 1, ", batch %d", c.Batch)
	add(c.Leaving, ", leaving")
	add(c.Ending, ", ending")
	add(c.Lease != 2 && c.Lease != 0, ", L=%d", c.Lease)
	add(c.Horizon > 0, ", T=%d", c.Horizon)
	add(c.Override, ", override")
	add(c.Cancel, ", cancel")
	add(c.Store != StoreThird, ", %s", c.Store)
	add(c.Ranking != "" && !strings.HasPrefix("0123", c.Ranking), ", rank %s", c.Ranking)
	add(c.FullHistory, ", full history")
	add(c.Variant&GrantsOutliveViews != 0, ", grants outlive views")
	add(c.Variant&OverrideCloses != 0, ", override closes")
	add(c.Variant&LeavingDoNotVote != 0, ", leaving do not vote")
	return s
}
