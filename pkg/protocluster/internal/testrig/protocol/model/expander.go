package model

// Expander generates the successors of a state. It omits steps that only disadvantage the
// node that takes them, because any violation that is reachable after such a step is also
// reachable without it. Unless Config.Plain is set, it omits:
//
//   - Renewals by a member that neither holds the identity nor owns it in its view. The
//     lease enables nothing, because only a running activation carries it into the next
//     view, and the grant only delays the member's removal. (This does not apply if grants outlive views.)
//   - Renewals by a member that can no longer reach a quorum in its view, for the same
//     reasons. The set of voters that could still grant only shrinks.
//   - Exclusions in views other than the newest, and exclusions of members that no
//     remaining change can remove. They enable nothing.
//   - Admitting an unused node before a lower-numbered one. Nodes are numbered in order
//     of admission. Ranking determines the identity's preference, and all rankings are
//     explored.
//
// Each successor is normalized by forget.
type Expander struct {
	m     *Model
	visit func(Step, *State)
	from  *State
	next  State
}

// Expander returns an Expander that calls visit with each successor that differs from its
// predecessor. visit must not retain the state.
func (m *Model) Expander(visit func(Step, *State)) *Expander {
	return &Expander{m: m, visit: visit}
}

// Expand visits the successors of s, which must come from Start or an Expander.
func (x *Expander) Expand(s *State) {
	x.from = s
	x.try(Step{Kind: Tick})
	for i := range x.m.config.Nodes {
		if s.at[i] != gone {
			x.node(i)
		}
	}
	x.exclusions()
	if x.m.changes.room(s) {
		x.changes()
		x.overrides()
	}
	x.broken()
}

// try applies an enabled step and visits the result.
func (x *Expander) try(step Step) {
	x.next = *x.from
	x.m.apply(&x.next, step)
	if x.m.config.Audit {
		x.next.fault = x.m.faultOf(x.from, step, &x.next)
	}
	if !x.m.config.Plain {
		x.m.reducer.forget(&x.next, step.Kind)
	}
	if x.next != *x.from {
		x.visit(step, &x.next)
	}
}

// node tries the steps of one node.
func (x *Expander) node(i int) {
	m, s := x.m, x.from
	for e := 1; e <= int(s.epoch); e++ {
		if m.leases.mayInstall(s, i, e) {
			x.try(Step{Kind: Install, Node: uint8(i), Behind: s.epoch - uint8(e)})
		}
	}
	if m.exits.mayEnd(s, i) && (m.changes.room(s) && s.Newest().Members().Has(i) || m.config.Plain) { // otherwise the exit enables nothing
		x.try(Step{Kind: End, Node: uint8(i)})
	}
	if s.at[i] == 0 {
		return
	}
	if m.activations.mayRelease(s, i) {
		x.try(Step{Kind: Release, Node: uint8(i)})
	}
	if m.activations.mayActivate(s, i) {
		x.try(Step{Kind: Activate, Node: uint8(i)})
	}
	if !m.config.Plain && !m.reducer.worthRenewing(s, i) {
		return
	}
	for c := range maxVoters {
		if m.leases.mayRenew(s, i, c) {
			x.try(Step{Kind: Renew, Node: uint8(i), Peer: uint8(c)})
		}
	}
}

// exclusions tries the exclusions by the voters of the newest view.
func (x *Expander) exclusions() {
	m, s := x.m, x.from
	targets := x.removable()
	if targets == 0 {
		return
	}
	for c := range maxVoters {
		if s.installed(c) != int(s.epoch) && !m.config.Plain {
			continue
		}
		for r := range Nodes {
			if targets.Has(r) && m.leases.mayExclude(s, c, r) {
				x.try(Step{Kind: Exclude, Node: uint8(r), Peer: uint8(c)})
			}
		}
	}
}

// removable returns the members that the next change could remove.
func (x *Expander) removable() Set {
	m, s := x.m, x.from
	members := s.Newest().Members()
	if m.config.Plain {
		return firstNodes(Nodes)
	}
	if !m.changes.room(s) || members.Len() < 2 && s.Newest().Active() != 0 { // the last member can be removed only if it is leaving
		return 0
	}
	if len(m.plan) > 0 {
		return m.plan[s.changes].remove
	}
	return members
}

// overrides tries the steps of an override. An unplanned override can start and then be
// superseded by the planned change.
func (x *Expander) overrides() {
	m, s := x.m, x.from
	if !m.config.Override && !m.config.Ending {
		return
	}
	planned := Set(0)
	if len(m.plan) > 0 {
		planned = m.plan[s.changes].force
	}
	if m.overrides.mayIntend(s) {
		x.try(Step{Kind: Intend})
	}
	if m.overrides.mayCancel(s) {
		x.try(Step{Kind: Cancel})
	}
	members, joiners := s.Newest().Members(), m.changes.unusedNodes(s)
	for survivors := range subsets(members | joiners) {
		if (len(m.plan) == 0 || survivors == planned) && x.inOrder(joiners, survivors&^members) && m.overrides.mayForce(s, survivors) {
			x.try(Step{Kind: Force, Join: survivors})
		}
	}
}

// broken tries the steps that exist only under a mutation.
func (x *Expander) broken() {
	m, s := x.m, x.from
	switch m.config.Mutation {
	case VoterRestarts:
		for c := range m.config.Nodes {
			if step := (Step{Kind: Restart, Peer: uint8(c)}); m.Enabled(s, step) {
				x.try(step)
			}
		}
	case BlindWrite:
		for r := range Nodes {
			if step := (Step{Kind: Overwrite, Remove: setOf(r)}); m.Enabled(s, step) {
				x.try(step)
			}
		}
	}
}
