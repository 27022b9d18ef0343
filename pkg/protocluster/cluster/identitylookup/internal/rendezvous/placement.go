package rendezvous

import (
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A Placement maps identities to their owners in one view. The lookups create one for each view, and ask it
// whenever they need an owner. It is immutable.
type Placement struct {
	view  *cluster.View
	kinds map[string]hosts // by the kind's name
}

// hosts are the members that are eligible for one kind.
type hosts struct {
	members []cluster.Member
	table   Table // of their addresses, in the same order
}

// Of returns the placement for view.
func Of(view *cluster.View) *Placement {
	p := &Placement{view: view, kinds: make(map[string]hosts)}
	for _, m := range view.Members {
		for _, kind := range m.Kinds {
			if _, done := p.kinds[kind]; !done {
				p.kinds[kind] = hostsOf(view, kind)
			}
		}
	}
	return p
}

// hostsOf returns the members that are up and host kind. They are scored by address, which survives a restart, and not by ID.
func hostsOf(view *cluster.View, kind string) hosts {
	members := view.Hosts(kind)
	addresses := make([]string, len(members))
	weights := make([]float64, len(members))
	for i, m := range members {
		addresses[i] = m.Address
		weights[i] = m.Weight
	}
	return hosts{members: members, table: NewWeightedTable(addresses, weights)}
}

// View returns the view that p was built from.
func (p *Placement) View() *cluster.View { return p.view }

// Owner returns the member that owns id, or false if no member can host it.
func (p *Placement) Owner(id cluster.Identity) (cluster.Member, bool) {
	eligible := p.kinds[id.Kind]
	i := eligible.table.Owner(Key(id))
	if i < 0 {
		return cluster.Member{}, false
	}
	return eligible.members[i], true
}

// Key identifies the thing being placed. Two keys are equal only if both fields are.
type Key struct {
	Kind     string
	Identity string
}

// Table maps keys to a fixed set of members, whose names it has hashed in advance. The zero Table has no members.
type Table struct {
	members  []member // sorted by name, so that the order in which they were listed decides no tie
	weighted bool     // the weights are not all equal
}

type member struct {
	hash   uint64 // hash of the name
	index  int    // index in the names passed to NewTable
	weight uint64 // set only by NewWeightedTable
}

// NewTable returns a table of the named members. It does not retain names.
func NewTable(names []string) Table {
	members := make([]member, len(names))
	for i, name := range names {
		members[i] = member{hash: nameHash(name), index: i}
	}
	slices.SortStableFunc(members, func(a, b member) int { return strings.Compare(names[a.index], names[b.index]) })
	return Table{members: members}
}

// Owner returns the index of key's owner in the names that the table was built from, or
// -1 if there are no members. The owner is the member with the highest score, adjusted
// for weight. Ties go to the name that sorts first.
//
// Rendezvous hashing; Thaler & Ravishankar, IEEE/ACM ToN 6(1), 1998.
func (t Table) Owner(key Key) int {
	if t.weighted {
		return t.weightedOwner(key)
	}

	hash := keyHash(key)
	owner, best := -1, uint64(0)
	for _, m := range t.members {
		if s := score(m.hash, hash); s > best || owner < 0 {
			owner, best = m.index, s
		}
	}
	return owner
}

// The remaining functions determine the placement of every identity. Changing any result would make two releases
// disagree during a rolling upgrade, so the vectors in golden_test.go must never change.

// score ranks a member for a key, given the hashes of both. It doesn't depend on the other members, so
// only the keys of a member that joins or leaves move.
func score(name, key uint64) uint64 { return mix(name ^ key) }

// nameHash returns the member's contribution to a score. The result is mixed because FNV
// gives similar hashes to names that differ only in the last digit.
func nameHash(name string) uint64 { return mix(fnv1a(fnvOffset, name)) }

// keyHash returns the key's contribution to a score. It begins with the eight bytes of the kind's length, so that
// ("ab", "c") and ("a", "bc") differ.
func keyHash(key Key) uint64 {
	h := uint64(fnvOffset)
	length := uint64(len(key.Kind))
	for i := range 8 {
		b := byte(length >> (8 * i))
		h = (h ^ uint64(b)) * fnvPrime
	}
	h = fnv1a(h, key.Kind)
	return fnv1a(h, key.Identity)
}

// FNV-1a, 64 bit; Fowler, Noll & Vo, draft-eastlake-fnv.
const (
	fnvOffset = 14695981039346656037
	fnvPrime  = 1099511628211
)

// fnv1a continues the hash h with the bytes of s.
func fnv1a(h uint64, s string) uint64 {
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * fnvPrime
	}
	return h
}

// mix is a bijection in which each input bit flips each output bit with probability one
// half. It is the finalizer of SplitMix64 (Steele, Lea & Flood, OOPSLA 2014) with the
// constants of Stafford's variant 13.
func mix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
