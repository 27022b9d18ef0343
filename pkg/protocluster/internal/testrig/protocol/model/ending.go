package model

// exitRules define when a process exits, and which exits the other nodes can prove.
type exitRules struct {
	config *Config
	leases *leaseRules
}

// mayEnd reports whether node i's process can exit. The exit of a non-member is
// equivalent to its never having started.
func (x *exitRules) mayEnd(s *State, i int) bool {
	return x.config.Ending && s.used.Has(i) && !s.ended.Has(i) && s.at[i] != gone
}

// end makes a node's process exit, provably to all nodes.
func (x *exitRules) end(s *State, i int) {
	s.ended |= setOf(i)
	if x.config.Mutation != EndedEarly {
		x.stop(s, i)
	}
}

// stopEarly stops the nodes whose exits the mutation EndedEarly reported prematurely.
func (x *exitRules) stopEarly(s *State) {
	for i := range Nodes {
		if s.ended.Has(i) && s.at[i] != gone {
			x.stop(s, i)
		}
	}
}

// stop permanently stops a node. Its grants remain valid until they expire. As a voter,
// it counts as having left every view.
func (x *exitRules) stop(s *State, i int) {
	s.active &^= setOf(i)
	s.marks &^= column(i) * counted
	x.leases.leaveView(s, i)
	s.at[i] = gone
}

// begin starts new processes under the numbers of exited ones. Only the mutation
// EndedBefore allows this.
func (s *State) begin(again Set) {
	for i := range Nodes {
		if again.Has(i) {
			s.at[i], s.done[i] = 0, 0
		}
	}
}

// proven returns the nodes that are believed to have exited. Even and odd nodes are on
// different machines.
func (x *exitRules) proven(s *State) Set {
	switch x.config.Mutation {
	case EndedFrozen:
		return s.used
	case EndedElsewhere:
		var missing Set
		for i := range x.config.Nodes {
			for j := range x.config.Nodes {
				if i%2 != j%2 && !s.ended.Has(j) {
					missing |= setOf(i)
				}
			}
		}
		return s.ended | missing
	}
	return s.ended
}
