package ownership

import (
	"fmt"
	"slices"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// The model of package sealedview has one identity, so it cannot tell a deferred list from a barrier. This model has two, and
// runs the real lists. It leaves out leases, and has each member wait for all the others, as one that has just joined does.

const (
	modelMembers, modelIdentities, modelViews = 3, 2, 3
	unsent                                    = -1
)

// A holding is what a member has of an identity.
type holding uint8

const (
	inactive holding = iota
	running          // it must stop before a list is sent, if it has to move
	stays            // it has a long-running call
)

// A world is the state of the model. Views are numbered from 0, and sets of identities are bitmaps.
type world struct {
	view  [modelMembers]int8
	holds [modelMembers][modelIdentities]holding
	// lists holds the deferred list that each member has sent for each view. An empty one stands for a barrier. A list that has
	// been sent may have reached any member, or may do so at any later time, any number of times.
	lists [modelMembers][modelViews]int8
}

// A listBug breaks one rule of deferred lists.
type listBug struct {
	beforeOthersStop bool // the list is sent while activations that aren't on it are still running
	beforeInstall    bool // it is sent for the next view
	omitsOne         bool // it leaves out its first identity
	countsInAnyView  bool // the receiver ignores its view
	countsForAll     bool // the receiver takes it for the release of every member
}

// A listModel explores the worlds of one assignment of identities to members.
type listModel struct {
	owners  [modelViews][modelIdentities]int8
	bug     listBug
	release map[[3]int8]bool // caches releases
}

func modelStamp(view int8) sealedview.Stamp {
	return sealedview.Stamp{Epoch: uint64(view + 1), Seal: "seal"}
}
func modelIdentity(i int) identity { return identity{Kind: "user", Identity: fmt.Sprint(i)} }

// releases returns the members that have released identity i in the given view, according to a member that receives each of
// the lists in turn. A list is a view, a sender and a set.
func (m *listModel) releases(view int8, i int, lists ...[3]int8) (members []string) {
	var received deferredLists
	for _, l := range lists {
		var staying []identity
		for i := range modelIdentities {
			if l[2]>>i&1 == 1 {
				staying = append(staying, modelIdentity(i))
			}
		}
		if m.bug.omitsOne && len(staying) > 0 {
			staying = staying[1:]
		}
		received.add(fmt.Sprint(l[1]), newDeferredList(modelStamp(l[0]), staying))
	}
	for _, a := range received.releases(modelIdentity(i)) {
		if m.bug.countsInAnyView || a == (membership.Release{View: modelStamp(view), Member: a.Member}) { // as in Membership.Claim
			members = append(members, a.Member)
		}
	}
	return members
}

// mayActivate reports whether some order of the other members' lists lets member activate identity i.
func (m *listModel) mayActivate(w *world, member int8, i int) bool {
	first, second := (member+1)%modelMembers, (member+2)%modelMembers
	for v := range int8(modelViews) {
		for u := range int8(modelViews) {
			a, b := [3]int8{v, first, w.lists[first][v]}, [3]int8{u, second, w.lists[second][u]}
			if a[2] != unsent && b[2] != unsent && m.suffice(w.view[member], i, a, b) {
				return true
			}
		}
	}
	return false
}

func (m *listModel) suffice(view int8, i int, a, b [3]int8) bool {
	key := [3]int8{view*modelIdentities + int8(i), a[0]<<4 | a[1]<<2 | a[2], b[0]<<4 | b[1]<<2 | b[2]}
	enough, known := m.release[key]
	if !known {
		most := max(len(m.releases(view, i, a, b)), len(m.releases(view, i, b, a)), len(m.releases(view, i, a, b, a)))
		enough = most == modelMembers-1 || m.bug.countsForAll && most > 0
		m.release[key] = enough
	}
	return enough
}

// list returns the deferred list of member for a view, and whether it may send that now.
func (m *listModel) list(w *world, member, view int8) (staying int8, ok bool) {
	for i, h := range w.holds[member] {
		switch moved := m.owners[view][i] != member; {
		case moved && h == stays:
			staying |= 1 << i
		case moved && h == running && !m.bug.beforeOthersStop:
			return 0, false
		}
	}
	return staying, true
}

// steps returns the worlds that follow w.
func (m *listModel) steps(w world) (next []world) {
	step := func(change func(w *world)) {
		changed := w
		change(&changed)
		next = append(next, changed)
	}
	for member := range int8(modelMembers) {
		view, listed := w.view[member], w.view[member]
		for later := view + 1; later < modelViews; later++ {
			step(func(w *world) { w.view[member] = later })
		}
		if m.bug.beforeInstall && view+1 < modelViews {
			listed++
		}
		if staying, ok := m.list(&w, member, listed); ok { // a later list is shorter, so it allows all that an earlier one did
			step(func(w *world) { w.lists[member][listed] = staying })
		}
		for i, h := range w.holds[member] {
			switch {
			case h != inactive:
				step(func(w *world) { w.holds[member][i] = inactive })
			case m.owners[view][i] == member && (view == 0 || m.mayActivate(&w, member, i)):
				step(func(w *world) { w.holds[member][i] = running })
				step(func(w *world) { w.holds[member][i] = stays })
			}
		}
	}
	return next
}

// explore returns the number of worlds, and one with two activations of an identity, if there is any.
func (m *listModel) explore() (worlds int, violation *world) {
	var first world
	for member := range first.lists {
		first.lists[member] = [modelViews]int8{unsent, unsent, unsent}
	}
	seen, todo := map[world]bool{first: true}, []world{first}
	for ; len(todo) > 0; todo = todo[1:] {
		w := todo[0]
		for i := range modelIdentities {
			if hosts := slices.DeleteFunc(slices.Clone(w.holds[:]), func(h [modelIdentities]holding) bool { return h[i] == inactive }); len(hosts) > 1 {
				return len(seen), &w
			}
		}
		for _, next := range m.steps(w) {
			if !seen[next] {
				seen[next], todo = true, append(todo, next)
			}
		}
	}
	return len(seen), nil
}

// exploreLists explores every assignment in which the first member begins with both identities, up to a renaming of the other two.
func exploreLists(bug listBug) (worlds int, violation string) {
	release := make(map[[3]int8]bool)
	for n := range int8(81) {
		m := &listModel{bug: bug, release: release, owners: [modelViews][modelIdentities]int8{1: {n % 3, n / 3 % 3}, 2: {n / 9 % 3, n / 27}}}
		later := slices.Concat(m.owners[1][:], m.owners[2][:])
		if i := slices.IndexFunc(later, func(owner int8) bool { return owner != 0 }); i >= 0 && later[i] == 2 {
			continue
		}
		explored, found := m.explore()
		if worlds += explored; found != nil {
			return worlds, fmt.Sprintf("%+v with the owners %v", *found, m.owners)
		}
	}
	return worlds, ""
}

func TestStayLists_AllowNoSecondActivation_Slow(t *testing.T) {
	worlds, violation := exploreLists(listBug{})
	t.Log(worlds, "worlds")
	if violation != "" {
		t.Error("an identity is active twice in", violation)
	}
}

func TestStayLists_PlantedBugsAreFound(t *testing.T) {
	for _, bug := range []listBug{{beforeOthersStop: true}, {beforeInstall: true}, {omitsOne: true}, {countsInAnyView: true}, {countsForAll: true}} {
		if _, violation := exploreLists(bug); violation == "" {
			t.Errorf("found no second activation with the bug %+v", bug)
		}
	}
}

// The model's safety would be trivial if lists released nothing.
func TestStayLists_ReleaseTheOtherIdentities(t *testing.T) {
	var m listModel
	onlyFirstStays := [3]int8{1, 2, 0b01}
	if staying, other := m.releases(1, 0, onlyFirstStays), m.releases(1, 1, onlyFirstStays); staying != nil || !slices.Equal(other, []string{"2"}) {
		t.Errorf("the staying identity is released by %q and the other by %q, want none and member 2", staying, other)
	}
}
