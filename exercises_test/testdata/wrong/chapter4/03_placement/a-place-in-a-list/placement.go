// Package placement is exercise 4.3: choosing an identity's owner with rendezvous
// hashing.
package placement

import (
	"hash/fnv"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Owner returns the member that should host id, or a [*cluster.NoHostError] if no member
// is up and hosts its kind.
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
	owner := hosts[key(id)%uint64(len(hosts))]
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

const separator = 0xff

// Mix has the avalanche property that FNV lacks: flipping one bit of z flips about half
// the bits of the result. It is the SplitMix64 finalizer; see Steele, Lea & Flood, OOPSLA
// 2014.
func Mix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
