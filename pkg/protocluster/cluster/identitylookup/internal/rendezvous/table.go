package rendezvous

import (
	"slices"
	"strings"
)

// Key identifies the thing being placed. Two keys are equal only if both fields are. A
// cluster.Identity is convertible to a Key.
type Key struct {
	Kind     string
	Identity string
}

// Table maps keys to a fixed set of members. The zero Table has no members.
type Table struct {
	members  []member // sorted by name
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
	owner, best, hash := -1, uint64(0), keyHash(key)
	for _, m := range t.members {
		if s := score(m.hash, hash); s > best || owner < 0 {
			owner, best = m.index, s
		}
	}
	return owner
}
