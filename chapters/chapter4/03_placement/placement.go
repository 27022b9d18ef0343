// Package placement is the exercise Placement: choosing an identity's owner with rendezvous
// hashing.
package placement

import (
	"github.com/protocluster/workshop/chapters/todo"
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
	return cluster.Member{}, todo.Error("4.3")
}

// Mix has the avalanche property that FNV lacks: flipping one bit of z flips about half
// the bits of the result. It is the SplitMix64 finalizer; see Steele, Lea & Flood, OOPSLA
// 2014.
func Mix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
