package roster

import (
	"cmp"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// Status mirrors cluster.Status.
type Status uint8

// The statuses, in lifecycle order.
const (
	Joining Status = iota
	Up
	Leaving
	Down
)

// Member mirrors cluster.Member.
type Member struct {
	ID, Address string
	Kinds       []string
	Status      Status
	Weight      float64
}

// A View is an immutable snapshot of the membership. Members is sorted by ID.
type View struct {
	Epoch   uint64
	Members []Member
	Stamp   sealedview.Stamp // identifies a sealed view; zero for other views
	Public  any              // the same view as a *cluster.View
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

// Has reports whether a member has the given ID.
func (v *View) Has(id string) bool {
	_, in := v.Member(id)
	return in
}

// AnyUp reports whether at least one member is up.
func (v *View) AnyUp() bool {
	return slices.ContainsFunc(v.Members, func(m Member) bool { return m.Status == Up })
}

func (m Member) equal(o Member) bool {
	return m.ID == o.ID && m.Address == o.Address && m.Status == o.Status && m.Weight == o.Weight && slices.Equal(m.Kinds, o.Kinds)
}
