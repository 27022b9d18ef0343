package rendezvous

import (
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A Placement tells which member owns each identity in one view. An identity lookup creates one for each new view, and asks it
// whenever a call needs an owner. It is immutable.
//
// Each member that can host the identity gets a score, which is a hash of the member's address and the identity. The member with the
// highest score is the owner. Suppose that the members A, B and C score 12, 87 and 45 for cart/7. Every node computes those same
// scores, so they all agree on B without exchanging a message. If B leaves, cart/7 moves to C. If A or C leaves, it stays on B.
//
// Rendezvous hashing; Thaler & Ravishankar, IEEE/ACM ToN 6(1), 1998.
type Placement struct {
	view  *cluster.View
	kinds map[string]hosts // by the kind's name
}

// hosts are the members that can own the identities of one kind.
type hosts struct {
	members []cluster.Member
	table   Table // does the hashing, and returns the owner as an index into members
}

// Of returns the placement for view. It does the work that is the same for all identities, so that Owner need not allocate.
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

// hostsOf returns the members that are up and host kind. The table knows them by their addresses, and not by their IDs. A member
// that restarts has a new ID but the same address, so it gets its identities back.
func hostsOf(view *cluster.View, kind string) hosts {
	members := view.Hosts(kind)
	addresses := make([]string, len(members))
	weights := make([]float64, len(members))
	for i, m := range members {
		addresses[i] = m.Address
		weights[i] = m.Weight
	}
	return hosts{members: members, table: NewWeightedTable(addresses, weights)} // this calls NewTable, and adds the weights
}

// Owner returns the member that owns id, or false if no member can host it.
func (p *Placement) Owner(id cluster.Identity) (cluster.Member, bool) {
	eligible := p.kinds[id.Kind] // has no members if the kind is unknown
	i := eligible.table.Owner(Key(id))
	if i < 0 {
		return cluster.Member{}, false
	}
	return eligible.members[i], true
}

// View returns the view that p was built from.
func (p *Placement) View() *cluster.View { return p.view }

// A Table finds the member with the highest score for a key. It knows each member only by a name, which for a Placement is the
// member's address. The zero Table has no members.
type Table struct {
	members  []hashedMember // sorted by name, so that all nodes break a tie alike, in whichever order they have listed the members
	weighted bool           // the members' weights differ, so that some must own more keys than others
}

// A hashedMember is a member of a Table, whose name has been hashed in advance.
type hashedMember struct {
	hash   uint64 // the hash of its name
	index  int    // its index in the names that the table was built from
	weight uint64 // its weight as a fixed-point number, which only NewWeightedTable sets
}

// A Key is an identity to be placed. It has the same fields as cluster.Identity.
type Key struct {
	Kind     string
	Identity string
}

// NewTable returns a table of the named members, with equal weights. It does not retain names.
func NewTable(names []string) Table {
	members := make([]hashedMember, len(names))
	for i, name := range names {
		members[i] = hashedMember{hash: nameHash(name), index: i}
	}

	slices.SortStableFunc(members, func(a, b hashedMember) int { return strings.Compare(names[a.index], names[b.index]) })
	return Table{members: members}
}

// Owner returns the member with the highest score for key, as an index into the names that the table was built from. It returns -1
// if there are no members. A tie goes to the name that sorts first.
func (t Table) Owner(key Key) int {
	if t.weighted {
		return t.weightedOwner(key) // weighted.go adjusts the scores by the weights
	}

	hashedKey := keyHash(key)
	owner := -1
	var bestScore uint64
	for _, m := range t.members {
		if s := score(m.hash, hashedKey); s > bestScore || owner < 0 {
			owner, bestScore = m.index, s
		}
	}
	return owner
}

// The remaining functions determine the placement of every identity. If any of their results changed, two releases would disagree
// about owners during a rolling upgrade. The expected values in golden_test.go must therefore never change.

// score returns a member's score for a key, given the hashes of the member's name and of the key. It doesn't depend on the other
// members, which is why only the keys of a member that joins or leaves move.
func score(hashedName, hashedKey uint64) uint64 { return mix(hashedName ^ hashedKey) }

// nameHash hashes a member's name. FNV alone gives similar hashes to addresses that differ only in their last digit, so the result
// is mixed.
func nameHash(name string) uint64 { return mix(fnv1a(fnvOffset, name)) }

// keyHash hashes the length of the key's kind, the kind and the identity. Without the length, ("ab", "c") and ("a", "bc") would
// have the same hash.
func keyHash(key Key) uint64 {
	hash := uint64(fnvOffset)

	// This is FNV-1a over the eight bytes of the length, lowest first.
	length := uint64(len(key.Kind))
	for i := range 8 {
		b := byte(length >> (8 * i))
		hash = (hash ^ uint64(b)) * fnvPrime
	}

	hash = fnv1a(hash, key.Kind)
	return fnv1a(hash, key.Identity)
}

// These are the constants of the 64-bit hash function FNV-1a; Fowler, Noll & Vo, draft-eastlake-fnv.
const (
	fnvOffset = 14695981039346656037 // the hash of no bytes
	fnvPrime  = 1099511628211
)

// fnv1a adds the bytes of s to hash, and returns the new hash. It gives the same results as package hash/fnv.
func fnv1a(hash uint64, s string) uint64 {
	for i := range len(s) {
		hash = (hash ^ uint64(s[i])) * fnvPrime
	}
	return hash
}

// mix scrambles z, so that similar inputs give unrelated results: flipping any bit of z flips each bit of the result with probability
// one half. No two inputs give the same result.
//
// It is the finalizer of SplitMix64 (Steele, Lea & Flood, OOPSLA 2014) with the constants of Stafford's variant 13.
func mix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
