// Package placement is exercise 4.3: choosing an identity's owner with rendezvous
// hashing.
package placement

import (
	"cmp"
	"hash/fnv"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Owner returns the member that should host id. Among the members that are up and host
// id's kind, it picks the one whose address scores highest for id, and breaks ties in
// favor of the greater ID. If no member qualifies, it returns a [*cluster.NoHostError]
// that lists all of members.
//
// The result is the same in every process and for every ordering of members. When a
// member leaves, only its identities move. When a member joins, identities move only to
// that member. Owner does not modify members.
func Owner(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
	var hosts []cluster.Member
	for _, m := range members {
		if m.Status == cluster.Up && m.Hosts(id.Kind) {
			hosts = append(hosts, m)
		}
	}
	if len(hosts) == 0 {
		return cluster.Member{}, &cluster.NoHostError{ID: id, Members: members}
	}
	slices.SortFunc(hosts, func(a, b cluster.Member) int {
		return cmp.Or(cmp.Compare(a.Address, b.Address), cmp.Compare(b.ID, a.ID))
	})
	owner := hosts[key(id)%uint64(len(hosts))]
	for _, m := range hosts {
		if m.Address == owner.Address && m.ID > owner.ID {
			owner = m
		}
	}
	return owner, nil
}

// key returns the hash of an identity.
func key(id cluster.Identity) uint64 {
	h := fnv.New64a()
	for _, part := range []string{id.Kind, id.Identity} {
		h.Write([]byte(part))
		h.Write([]byte{separator})
	}
	return Mix(h.Sum64())
}

// separator separates the hashed strings, so that ("ab", "c") differs from ("a", "bc").
// This byte never appears in UTF-8.
const separator = 0xff

// Mix has the avalanche property that FNV lacks: flipping one bit of z flips about half
// the bits of the result. It is the SplitMix64 finalizer; see Steele, Lea & Flood, OOPSLA
// 2014.
func Mix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
