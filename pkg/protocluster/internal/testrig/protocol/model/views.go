package model

// viewTable holds the properties of every possible view, indexed by View.
type viewTable [256]facts

// facts are the precomputed properties of a view.
type facts struct {
	voterSet Set
	quorum   int8 // for leases
	exclude  int8 // for removals
	owner    int8 // the identity's owner, or -1
	grants   pairs
}

func newViewTable(c *Config) *viewTable {
	t := new(viewTable)
	for v := range t {
		t[v] = factsOf(c, View(v))
	}
	return t
}

func (t *viewTable) voters(v View) Set { return t[v].voterSet }

func (t *viewTable) owner(v View) int { return int(t[v].owner) }

// factsOf computes the properties of v.
func factsOf(c *Config, v View) facts {
	f := facts{voterSet: votersOf(c, v), owner: -1}
	f.quorum = int8(f.voterSet.Len()/2 + 1)
	f.exclude = f.quorum
	if f.quorum > 1 && (c.Mutation == QuorumMinusOne || c.Mutation == MinorityExcludes) {
		f.exclude--
	}
	if f.quorum > 1 && c.Mutation == QuorumMinusOne {
		f.quorum--
	}
	placed := v.Active()
	if c.Mutation == LeavingOwns {
		placed = v.Members()
	}
	for _, r := range c.Ranking {
		if i := int(r - '0'); f.owner < 0 && placed.Has(i) {
			f.owner = int8(i)
		}
	}
	granting := f.voterSet
	if c.Mutation == AnyMemberGrants {
		granting |= v.Members()
	}
	f.grants = rows(granting) & column(0)
	return f
}

// votersOf returns the voters of a view.
func votersOf(c *Config, v View) Set {
	if c.Store == StoreOnly {
		return setOf(Store)
	}
	from := v.Members()
	if c.Variant&LeavingDoNotVote != 0 && v.Active() != 0 {
		from = v.Active()
	}
	n := from.Len()
	if n == 2 {
		if c.Store == StoreThird {
			from |= setOf(Store)
		}
		return from
	}
	if n%2 == 0 { // use the largest odd number of the oldest members; with four nodes, the cap of five never applies
		n--
	}
	for from.Len() > max(n, 0) {
		from &^= setOf(from.last())
	}
	return from
}
