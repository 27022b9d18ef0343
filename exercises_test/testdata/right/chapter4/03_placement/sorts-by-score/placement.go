// Package placement computes all the scores, sorts them and picks the first. It
// length-prefixes the hashed strings.
package placement

import (
	"encoding/binary"
	"hash/fnv"
	"sort"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

type candidate struct {
	member *cluster.Member
	score  uint64
}

// Owner returns the member that hosts id.
func Owner(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
	var all []candidate
	for i := range members {
		if m := &members[i]; m.Status == cluster.Up && m.Hosts(id.Kind) {
			all = append(all, candidate{m, score(m.Address, id.Kind, id.Identity)})
		}
	}
	if all == nil {
		return cluster.Member{}, &cluster.NoHostError{ID: id, Members: members}
	}
	sort.Slice(all, func(i, j int) bool {
		if all[i].score != all[j].score {
			return all[i].score > all[j].score
		}
		return all[i].member.ID > all[j].member.ID
	})
	return *all[0].member, nil
}

func score(parts ...string) uint64 {
	var text []byte
	for _, part := range parts {
		text = binary.AppendUvarint(text, uint64(len(part)))
		text = append(text, part...)
	}
	h := fnv.New64()
	h.Write(text)
	return Mix(h.Sum64())
}

// Mix makes each bit of z affect about half the bits of the result.
func Mix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
