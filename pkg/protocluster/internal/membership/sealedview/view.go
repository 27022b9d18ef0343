package sealedview

import (
	"slices"
	"time"
)

// StoreVoter is the ID of the store when it acts as a voter. A consistent read that
// returns a view counts as the store's grant to the reader.
const StoreVoter = "$store"

// maxMonitors is the maximum number of monitors, and therefore of voters.
const maxMonitors = 5

// Council is the only valid [View.Mode]. Released versions require the field.
const Council = "council"

// State is a member's status in a view.
type State string

// The member states.
const (
	Active  State = "up"
	Leaving State = "leaving" // still a member, but owns no identities
)

// Member is an immutable member record.
type Member struct {
	ID      string   `json:"id"` // unique to each incarnation
	Address string   `json:"address"`
	Kinds   []string `json:"kinds,omitempty"`
	Strict  []string `json:"strict,omitempty"` // the subset of Kinds with the single-activation guarantee
	Weight  float64  `json:"weight,omitempty"` // 0 means 1
	State   State    `json:"state"`
	Process string   `json:"process,omitempty"` // identifies the process on its machine; "" if its exit cannot be proven
	Parent  string   `json:"parent,omitempty"`  // digest of the parent process's secret; "" if there is no parent
	Was     Past     `json:"was,omitzero"`      // in a join request: the previous incarnation
	Ended   []string `json:"ended,omitempty"`   // in a join request: members known to have exited
}

// Clash returns a kind that both members host but only one hosts as strict, if there is
// one. Such a kind would have no single-activation guarantee.
func (m *Member) Clash(o *Member) (kind string, clash bool) {
	i := slices.IndexFunc(m.Kinds, func(kind string) bool {
		return slices.Contains(o.Kinds, kind) && slices.Contains(m.Strict, kind) != slices.Contains(o.Strict, kind)
	})
	if i < 0 {
		return "", false
	}
	return m.Kinds[i], true
}

// Past identifies a process's previous incarnation. That member is permanently gone,
// which may be the last vote needed to seal a view.
type Past struct {
	ID    string `json:"id"`
	View  Stamp  `json:"view"`           // its last installed view
	Voted Stamp  `json:"voted,omitzero"` // the view that it helped to seal as it ended, if any; a view stored before v0.16.0 lacks it
}

// seals reports whether p counts toward sealing v. It doesn't if it has installed a fork of v, or has voted for one.
func (p Past) seals(v *View) bool {
	return v.Before.Epoch >= p.View.Epoch && (p.Voted == Stamp{} || p.Voted == v.Stamp)
}

// Stamp identifies a view. Epochs order views. After a store rollback, two views can have
// the same epoch, but they never have the same seal.
type Stamp struct {
	Epoch uint64 `json:"epoch"`
	Seal  string `json:"seal"` // the nonce of the write that created the view
}

// View is the record in the store. It lists the members in one epoch, along with what the
// protocol needs to know about the previous epoch. A View is immutable.
type View struct {
	Cluster string `json:"cluster"` // a unique ID, generated when the cluster is created
	Stamp
	Nonce    string   `json:"nonce"`    // identifies the last write, so that its author can tell that it succeeded
	Revision uint64   `json:"revision"` // counts writes
	Mode     string   `json:"mode"`
	Members  []Member `json:"members"`            // oldest first
	Before   Stamp    `json:"before,omitzero"`    // the previous view; zero for the first
	Previous []string `json:"previous,omitempty"` // the previous view's voters; empty if no lease in that view can be valid
	Excluded []string `json:"excluded,omitempty"` // members to which the store no longer grants leases
	Override string   `json:"override,omitempty"` // the nonce of the pending override intent, if any
	Forced   bool     `json:"forced,omitempty"`   // created by an override, which invalidates all earlier views

	// A stored view may lack the following fields, which is safe.
	Stood time.Duration     `json:"stood,omitempty"` // a lower bound on how long Override had been pending at this write
	Why   map[string]string `json:"why,omitempty"`   // why each member was removed; graceful leaves are not listed
}

// Member returns the member with the given ID.
func (v *View) Member(id string) (*Member, bool) {
	i := v.index(id)
	if i < 0 {
		return nil, false
	}
	return &v.Members[i], true
}

// Has reports whether id is a member.
func (v *View) Has(id string) bool { return v.index(id) >= 0 }

func (v *View) index(id string) int {
	for i := range v.Members {
		if v.Members[i].ID == id {
			return i
		}
	}
	return -1
}

// Monitors returns the IDs of the monitors: the oldest members, which run failure
// detection and change the view.
func (v *View) Monitors() []string {
	ids := make([]string, 0, maxMonitors+1)
	for i := range v.Members[:min(len(v.Members), maxMonitors)] {
		ids = append(ids, v.Members[i].ID)
	}
	return ids
}

// Voters returns the IDs of the voters, which grant leases. They are the oldest
// members, and their number is always odd. In a cluster of two, the store is the third.
func (v *View) Voters() []string {
	ids := v.Monitors()
	switch {
	case len(ids) == 2:
		return append(ids, StoreVoter)
	case len(ids)%2 == 0 && len(ids) > 0:
		return ids[:len(ids)-1]
	}
	return ids
}

// Quorum returns the size of a majority of n voters.
func Quorum(n int) int { return n/2 + 1 }

// follows reports whether a node that has installed u may install v. If v's predecessor
// is older than u, then the store lost u and v is a fork. Voters reject forks, so at most
// one of two forks can be sealed.
func (v *View) follows(u *View) bool {
	return v.Epoch > u.Epoch && (v.Forced || v.Before.Epoch >= u.Epoch)
}

// succeeds reports whether the store can go from u to v without having lost a write.
func (v *View) succeeds(u *View) bool {
	if v.Stamp != u.Stamp {
		return v.Cluster == u.Cluster && v.follows(u)
	}
	return v.Nonce == u.Nonce || v.Revision > u.Revision
}

// next returns the successor of v with the given members and nonce. Its epoch is at least
// unixMillis, so that fencing tokens keep increasing after the store is restored from a
// backup.
func (v *View) next(members []Member, nonce string, unixMillis uint64) *View {
	return &View{
		Cluster: v.Cluster, Stamp: Stamp{max(v.Epoch+1, unixMillis), nonce}, Nonce: nonce, Revision: v.Revision + 1, Mode: v.Mode,
		Members: members, Before: v.Stamp, Previous: v.Voters(),
	}
}

// amended returns a modified copy of v with the same stamp and a new nonce.
func (v *View) amended(nonce string, change func(*View)) *View {
	w := *v
	w.Nonce, w.Revision = nonce, v.Revision+1
	change(&w)
	return &w
}

// without returns the members of v except those listed.
func (v *View) without(ids ...string) []Member {
	return slices.DeleteFunc(slices.Clone(v.Members), func(m Member) bool { return slices.Contains(ids, m.ID) })
}

// Sentinel times that are earlier and later than any real time.
const (
	never   = time.Duration(-1 << 61)
	maxTime = time.Duration(1 << 61)
)
