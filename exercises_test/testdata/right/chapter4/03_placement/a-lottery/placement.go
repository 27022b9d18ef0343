// Package placement draws a ticket for each member from a random generator seeded with
// the member and the identity. The lowest ticket wins.
package placement

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"math/rand/v2"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Owner returns the member that hosts id.
func Owner(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
	winner, lowest := -1, 0.0
	for i, m := range members {
		if m.Status != cluster.Up || !m.Hosts(id.Kind) {
			continue
		}
		ticket := draw(m.Address, id)
		if winner < 0 || ticket < lowest || ticket == lowest && m.ID > members[winner].ID {
			winner, lowest = i, ticket
		}
	}
	if winner < 0 {
		return cluster.Member{}, &cluster.NoHostError{ID: id, Members: members}
	}
	return members[winner], nil
}

func draw(address string, id cluster.Identity) float64 {
	h := fnv.New128a()
	fmt.Fprintf(h, "%q %q %q", address, id.Kind, id.Identity)
	sum := h.Sum(nil)
	return rand.New(rand.NewPCG(binary.BigEndian.Uint64(sum), binary.BigEndian.Uint64(sum[8:]))).ExpFloat64()
}

// Mix is not needed here.
func Mix(z uint64) uint64 { return z }
