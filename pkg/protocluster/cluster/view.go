package cluster

import (
	"cmp"
	"maps"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// Status is a member's stage in its lifecycle.
type Status uint8

// The statuses, in lifecycle order.
const (
	Joining Status = iota // announced, but not hosting actors yet
	Up                    // hosting the identities placed on it
	Leaving               // handing off its identities and accepting no new ones
	Down                  // permanently gone; a restarted node is a new member
)

func (s Status) String() string {
	return [...]string{"joining", "up", "leaving", "down"}[min(s, Down)]
}

// A Member is a node that belongs to the cluster. It gets a new ID each time it starts,
// so a restarted node is a different member at the same address.
type Member struct {
	ID      string
	Address string // the host:port that it listens on
	Kinds   []string
	Status  Status
	Weight  float64 // its relative share of identities; 0 means 1
}

// Hosts reports whether the member can host actors of kind.
func (m Member) Hosts(kind string) bool { return slices.Contains(m.Kinds, kind) }

// A View is an immutable snapshot of the membership as seen by one node. Epoch increases
// with each change. Members is sorted by ID. Neither it nor the members' Kinds may be
// modified.
type View struct {
	Epoch   uint64
	Members []Member

	stamp sealedview.Stamp // identifies a sealed view; zero for other views
}

// MemberJoined is published on the event stream when a member becomes [Up].
type MemberJoined struct {
	Member Member
	Epoch  uint64
}

// MemberLeft is published on the event stream when a member that had joined leaves the
// view. Its status is [Down].
type MemberLeft struct {
	Member Member
	Epoch  uint64
	// Lost is true if the member did not leave gracefully: it crashed, was paused or was
	// partitioned. It can also be true if this node was itself unreachable and missed the
	// announcement.
	Lost bool
}

// Member returns the member with the given ID.
func (v *View) Member(id string) (Member, bool) {
	i, ok := slices.BinarySearchFunc(v.Members, id, func(m Member, id string) int { return cmp.Compare(m.ID, id) })
	if !ok {
		return Member{}, false
	}
	return v.Members[i], true
}

// At returns the member with the given address.
func (v *View) At(address string) (Member, bool) {
	i := slices.IndexFunc(v.Members, func(m Member) bool { return m.Address == address })
	if i < 0 {
		return Member{}, false
	}
	return v.Members[i], true
}

// Hosts returns the members that are up and can host kind.
func (v *View) Hosts(kind string) []Member {
	var hosts []Member
	for _, m := range v.Members {
		if m.Status == Up && m.Hosts(kind) {
			hosts = append(hosts, m)
		}
	}
	return hosts
}

// next returns the view that follows v on the node self after a report, or v itself if
// nothing has changed. If several members have the same address, the last one reported
// wins, because a restarted node can appear before its old entry has gone.
func (v *View) next(report []Member, self Member) *View {
	known, byAddress := make(map[string]Member), make(map[string]string)
	for _, m := range slices.Backward(report) {
		_, twice := known[m.ID]
		_, taken := byAddress[m.Address]
		foreign := m.Address == self.Address && m.ID != self.ID
		if m.Status != Down && !twice && !taken && !foreign {
			known[m.ID], byAddress[m.Address] = m, m.ID
		}
	}
	members := slices.SortedFunc(maps.Values(known), byID)
	if slices.EqualFunc(members, v.Members, Member.equal) {
		return v
	}
	return &View{Epoch: v.Epoch + 1, Members: members}
}

func byID(a, b Member) int { return cmp.Compare(a.ID, b.ID) }

func (m Member) equal(o Member) bool {
	return m.ID == o.ID && m.Address == o.Address && m.Status == o.Status && m.Weight == o.Weight && slices.Equal(m.Kinds, o.Kinds)
}
