package model

import "fmt"

// Fault identifies a violated invariant.
type Fault uint8

// The invariants. Check tests those that apply to states. Apply tests those that apply to
// steps, and so does an Expander if Config.Audit is set.
const (
	NoFault       Fault = iota
	TwoServe            // at most one node can serve the identity
	EvictedServes       // no node outside the newest view can serve it
	PromiseShrank       // a grant's remaining time decreases only as time passes
	EpochShrank         // the epochs of nodes and the store never decrease
	ExclusionLost       // an exclusion lasts as long as its view is installed
	LeaseRemoved        // a member removed under R1 to R3 has no lease and cannot get one
	TokenShrank         // the epochs of successive activations never decrease
)

// String describes the violation.
func (f Fault) String() string {
	return [...]string{
		"none",
		"two nodes can serve the identity",
		"a node outside the newest view can serve the identity",
		"a grant was shortened",
		"an epoch decreased",
		"an exclusion was lost",
		"a removed member still has a lease",
		"an activation has a lower epoch than an earlier one",
	}[f]
}

// Check returns the invariant that s violates, or NoFault.
func (m *Model) Check(s *State) Fault {
	if m.config.Audit && s.fault == NoFault && m.evictedLease(s) {
		return LeaseRemoved
	}
	if s.active == 0 {
		return s.fault
	}
	serving := m.leases.serving(s)
	switch {
	case serving.Len() > 1:
		return TwoServe
	case s.fault != NoFault:
		return s.fault
	case serving&^s.Newest().Members() != 0 && m.config.Mutation == None:
		return EvictedServes
	}
	return NoFault
}

// faultOf returns the step invariant that the transition from s to t violates, if any. It
// checks the consequences of the rules rather than the rules themselves. It is skipped
// under a mutation, which counts as detected only if it breaks mutual exclusion.
func (m *Model) faultOf(s *State, step Step, t *State) Fault {
	if m.config.Mutation != None {
		return s.fault
	}
	switch {
	case step.Kind != Tick && shrank(s.until, t.until):
		return PromiseShrank
	case t.epoch < s.epoch || epochShrank(s, t):
		return EpochShrank
	case step.Kind != Install && step.Kind != End && step.Kind != Change && step.Kind != Force &&
		(s.marks&^t.marks)&(everyPair*excluded) != 0:
		return ExclusionLost
	case step.Kind == Activate && s.at[step.Node] < s.token:
		return TokenShrank
	case step.Kind == Change && m.removedWithLease(s, step.Remove):
		return LeaseRemoved
	}
	return s.fault
}

// shrank reports whether any digit of after is less than the same digit of before.
func shrank(before, after pairs) bool {
	for shift := 0; shift < 3*maxVoters*Nodes; shift += 3 {
		if after>>shift&7 < before>>shift&7 {
			return true
		}
	}
	return false
}

func epochShrank(s, t *State) bool {
	for i := range Nodes {
		if t.at[i] < s.at[i] {
			return true
		}
	}
	return false
}

// removedWithLease reports whether a removed member could still serve under its installed
// view. A member that has drained may keep its lease, because it has nothing to serve.
func (m *Model) removedWithLease(s *State, removed Set) bool {
	for r := range Nodes {
		if removed.Has(r) && m.leases.held(s, r) && !m.changes.mayWithdraw(s, r) {
			return true
		}
	}
	return false
}

// evictedLease reports whether a node outside the newest view has a lease, ignoring nodes
// that left gracefully.
func (m *Model) evictedLease(s *State) bool {
	for i := range m.config.Nodes {
		if !s.Newest().Members().Has(i) && m.leases.held(s, i) && !s.View(int(s.at[i])).Leaving().Has(i) {
			return true
		}
	}
	return false
}

// Describe describes a violation and the nodes involved.
func (m *Model) Describe(s *State, f Fault) string {
	if f == TwoServe {
		return fmt.Sprintf("%s: nodes %v", f, m.leases.serving(s).list())
	}
	return f.String()
}
