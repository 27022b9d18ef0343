// Package placement is the exercise Placement: choosing an identity's owner with rendezvous
// hashing.
package placement

import (
	"hash/fnv"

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
	var owner cluster.Member
	var best uint64
	found := false
	for _, m := range members {
		if m.Status != cluster.Up || !m.Hosts(id.Kind) {
			continue
		}
		s := score(m.Address, id)
		if !found || s > best || s == best && m.ID > owner.ID {
			owner, best, found = m, s, true
		}
	}
	if !found {
		return cluster.Member{}, &cluster.NoHostError{ID: id, Members: members}
	}
	return owner, nil
}

// score is the rendezvous hashing weight of id on the member at address. See Thaler &
// Ravishankar, IEEE/ACM ToN 6(1), 1998.
func score(address string, id cluster.Identity) uint64 {
	h := fnv.New64a()
	for _, part := range []string{address, id.Kind, id.Identity} {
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
