// Package placement uses SHA-256 sums as scores.
package placement

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Owner returns the member that hosts id.
func Owner(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
	hosts := slices.DeleteFunc(slices.Clone(members), func(m cluster.Member) bool {
		return m.Status != cluster.Up || !m.Hosts(id.Kind)
	})
	if len(hosts) == 0 {
		return cluster.Member{}, &cluster.NoHostError{ID: id, Members: slices.Clone(members)}
	}
	return slices.MaxFunc(hosts, func(a, b cluster.Member) int {
		sumA, sumB := sum(a, id), sum(b, id)
		if c := bytes.Compare(sumA[:], sumB[:]); c != 0 {
			return c
		}
		return strings.Compare(a.ID, b.ID)
	}), nil
}

// sum hashes "host:port/kind/identity". The first two parts never contain a slash.
func sum(m cluster.Member, id cluster.Identity) [sha256.Size]byte {
	return sha256.Sum256([]byte(m.Address + "/" + id.String()))
}

// Mix is not needed here.
func Mix(z uint64) uint64 { return z }
