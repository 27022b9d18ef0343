// Package placement is the naive stand-in for Placement. It takes a hash modulo the number of members.
package placement

import (
	"hash/crc32"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Owner returns the member at the position that the hash of id selects.
func Owner(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
	hosts := slices.DeleteFunc(slices.Clone(members), func(m cluster.Member) bool { return !m.Hosts(id.Kind) })
	if len(hosts) == 0 {
		return cluster.Member{}, &cluster.NoHostError{ID: id, Members: members}
	}
	slices.SortFunc(hosts, func(a, b cluster.Member) int { return strings.Compare(a.Address, b.Address) })
	return hosts[crc32.ChecksumIEEE([]byte(id.String()))%uint32(len(hosts))], nil
}
