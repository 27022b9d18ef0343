package model

import (
	"fmt"
	"strings"
)

// Kind is the type of a step.
type Kind uint8

// The kinds of step. Each comment names the Step fields that the kind uses.
const (
	Tick      Kind = iota // time passes
	Renew                 // Node gets a grant from Peer
	Install               // Node installs the view that is Behind views older than the newest
	Release               // Node drops its activation
	Activate              // Node activates the identity
	Exclude               // voter Peer excludes Node
	Change                // the next view is written with Remove, Join and Leave applied
	Intend                // an override intent is written
	Cancel                // the override is canceled
	Force                 // the override writes a view of the nodes in Join
	Overwrite             // a view without Remove overwrites the newest (BlindWrite)
	Restart               // voter Peer restarts under the same ID (VoterRestarts)
	End                   // Node's process exits
)

// Step is one transition of the model. Fields that its kind does not use are zero.
type Step struct {
	Kind                Kind
	Node, Peer          uint8
	Behind              uint8 // 0 is the newest view
	Remove, Join, Leave Set
}

// Enabled reports whether the protocol, as modified by any mutation, allows the step.
func (m *Model) Enabled(s *State, step Step) bool {
	i, c := int(step.Node), int(step.Peer)
	if i >= Nodes || c >= maxVoters {
		return false
	}
	switch step.Kind {
	case Tick:
		return true
	case Renew:
		return m.leases.mayRenew(s, i, c)
	case Install:
		return m.leases.mayInstall(s, i, int(s.epoch)-int(step.Behind))
	case Release:
		return m.activations.mayRelease(s, i)
	case Activate:
		return m.activations.mayActivate(s, i)
	case Exclude:
		return m.leases.mayExclude(s, c, i)
	case Change:
		return m.changes.mayChange(s, step.change())
	case Intend:
		return m.overrides.mayIntend(s)
	case Cancel:
		return m.overrides.mayCancel(s)
	case Force:
		return m.overrides.mayForce(s, step.Join)
	case Overwrite:
		return m.changes.mayOverwrite(s, step.change())
	case Restart:
		return m.config.Mutation == VoterRestarts && c != Store && s.at[c] != 0 && s.at[c] != gone
	case End:
		return m.exits.mayEnd(s, i)
	}
	return false
}

// Apply returns the state after an enabled step. It discards no state, so a sequence of
// steps can create at most seven views.
func (m *Model) Apply(s State, step Step) State {
	t := s
	m.apply(&t, step)
	t.fault = m.faultOf(&s, step, &t)
	return t
}

func (m *Model) apply(s *State, step Step) {
	i, c := int(step.Node), int(step.Peer)
	switch step.Kind {
	case Tick:
		m.tick(s)
		return
	case Renew:
		m.leases.renew(s, i, c)
		return
	case Exclude:
		s.marks |= excluded << (12*c + 3*i)
		return
	case Install:
		m.leases.install(s, i, int(s.epoch)-int(step.Behind))
	case Release:
		s.active &^= setOf(i)
	case Activate:
		s.active |= setOf(i)
		s.token = max(s.token, s.at[i])
	case Change:
		m.changes.succeed(s, after(s.Newest(), step.change()))
	case Intend:
		m.overrides.intend(s)
	case Cancel:
		m.overrides.cancel(s)
	case Force:
		m.overrides.force(s, step.Join)
	case Overwrite:
		m.changes.succeed(s, after(s.View(int(s.epoch)-1), step.change()))
	case Restart:
		s.restart(c)
	case End:
		m.exits.end(s, i)
	}
	for n := range Nodes {
		if !s.active.Has(n) {
			s.carried[n] = 0
		}
	}
	m.activations.learn(s)
}

// restart restarts voter c and discards its in-memory state.
func (s *State) restart(c int) {
	s.marks &^= row(c)*excluded | column(c)*counted
	s.marks |= s.until.nonzero() & row(c) * forgotten
	s.older &^= row(c) * 7
	s.active &^= setOf(c)
}

func (t Step) change() change { return change{remove: t.Remove, join: t.Join, leave: t.Leave} }

// String describes the step briefly. The explorer's traces add more detail.
func (t Step) String() string {
	name := func(i uint8) string {
		if i == Store {
			return "store"
		}
		return fmt.Sprintf("n%d", i)
	}
	list := func(s Set) string {
		var names []string
		for i := range uint8(Nodes) {
			if s.Has(int(i)) {
				names = append(names, name(i))
			}
		}
		return strings.Join(names, " and ")
	}
	switch t.Kind {
	case Tick:
		return "a tick passes"
	case Renew:
		return fmt.Sprintf("%s gets a grant from %s", name(t.Node), name(t.Peer))
	case Install:
		if t.Behind > 0 {
			return fmt.Sprintf("%s installs the view %d before the newest", name(t.Node), t.Behind)
		}
		return name(t.Node) + " installs the newest view"
	case Release:
		return name(t.Node) + " releases the identity"
	case Activate:
		return name(t.Node) + " activates the identity"
	case Exclude:
		return fmt.Sprintf("%s excludes %s", name(t.Peer), name(t.Node))
	case Intend:
		return "an override is declared"
	case Cancel:
		return "the override is canceled"
	case Force:
		return "override: " + list(t.Join) + " form a new view"
	case Restart:
		return name(t.Peer) + " restarts under its old ID"
	case End:
		return "the process of " + name(t.Node) + " ends"
	case Overwrite:
		return "a view without " + list(t.Remove) + " overwrites the newest"
	}
	return t.text(list)
}

// text describes the view change that the step makes.
func (t Step) text(list func(Set) string) string {
	var parts []string
	for _, p := range []struct {
		nodes Set
		what  string
	}{{t.Remove, "without "}, {t.Join, "with "}, {t.Leave, "leaving: "}} {
		if p.nodes != 0 {
			parts = append(parts, p.what+list(p.nodes))
		}
	}
	return "a new view " + strings.Join(parts, ", ")
}

// tick advances time by one tick.
func (m *Model) tick(s *State) {
	if m.config.Mutation == EndedEarly {
		m.exits.stopEarly(s)
	}
	s.until, s.older = s.until.tick(), s.older.tick()
	for i, left := range s.carried {
		s.carried[i] = max(left, 1) - 1
	}
	s.marks &^= (everyPair &^ s.until.nonzero()) * (counted | forgotten)
	if int(s.made) < max(m.config.Lease, m.config.Horizon) {
		s.made++
	}
	if m.config.Horizon == 0 {
		return
	}
	for e := 1; e <= int(s.epoch); e++ {
		shown := e == int(s.epoch) && (!s.override || m.config.Mutation == OverrideFreshened)
		if age := s.Confirmation(e); age < m.config.Horizon && !shown && s.views>>(8*e)&0xff != 0 {
			s.setConfirmation(e, age+1)
		}
	}
	if s.wait > 0 && int(s.wait) <= m.config.Horizon {
		s.wait++
	}
}
