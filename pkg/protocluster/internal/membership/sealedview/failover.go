package sealedview

import (
	"slices"
	"time"
)

// This file decides when the new owner of an identity may activate it. Suppose that a new view moves cart/7 to member B. B needs a lease
// of its own, and A, which has owned cart/7 in an earlier view, must be unable to serve it. There are two cases:
//
//   - A is still a member. Then B waits until A has stopped its activation, and has said so with a barrier. A HandoffTracker keeps
//     track of that.
//   - A has failed, and the new view omits it. Then B need not wait at all, because such a view is not written until A's lease has
//     expired. removal.due, at the end of this file, computes that time.
//
// The calls of Params.enforces let a test turn off one rule, to show that it is needed. Outside tests, they always return true.

// PendingReleases reports what the activation of one identity has to wait for. The host calls it before each activation, with a function,
// owner, that returns the member to which a view assigns that identity.
//
// assigned is true if this node has a lease, and is the owner in the installed view. members then lists the previous owners that may
// still be running the identity. If there are none, the host may activate it. The result is valid until the next Step.
//
// A barrier comes only when its sender has released all identities that move to this node. The host can save time by asking the listed
// members about the one identity. A reply replaces a barrier if it states that the member has installed exactly this view, is not running
// the identity, and will not activate it under an older view. With all replies, the host must call PendingReleases again, and check that
// the view is still the same.
func (n *Node) PendingReleases(now time.Duration, owner func(*View) string) (members []string, assigned bool) {
	if !n.Leased(now) {
		return nil, false
	}
	return n.barriers.handoffs.PendingReleases(owner)
}

// Leased reports whether the node has a lease in the installed view at now. A new activation needs
// one, and each view begins without it.
func (n *Node) Leased(now time.Duration) bool { return now < n.LeasedUntil() }

// A HandoffTracker knows which members may still be running an identity that is now assigned to this one. It remembers the earlier
// views, which name the identity's previous owners, and the barriers, which show their releases. Its Node passes both on to it.
//
// A barrier means "I have installed this view, I run nothing that it assigns to you, and I will never activate under an older
// view." A barrier to all members says that about everything that the view assigns to others than its sender.
type HandoffTracker struct {
	self            string             // this member's ID
	history         []*View            // consecutive views, oldest first; the last is the installed one
	historyComplete bool               // no member runs anything because of a view before history[0]
	barriers        map[string]barrier // the latest one from each member; handoff.go records them
	rules           *Params
}

// maxHistory limits the number of views that a HandoffTracker remembers. Beyond it, the tracker forgets them, and waits for a barrier
// from every member instead.
const maxHistory = 64

// install appends the newly installed view to the history.
func (t *HandoffTracker) install(v *View) {
	// v.Before identifies the preceding view. A forced view was written after the loss of a majority, and starts a new history.
	isFirstView := v.Before.Epoch == 0 && !v.Forced
	continuesHistory := len(t.history) > 0 && !v.Forced && t.installed().Stamp == v.Before
	switch {
	case isFirstView: // the cluster is new, so there are no previous owners
		t.history = nil
		t.historyComplete = true
	case !continuesHistory, len(t.history) > maxHistory: // as when this member is new, or has missed a view
		t.history = nil
		t.historyComplete = false
	}
	t.history = append(t.history, v)

	for member := range t.barriers {
		if !v.Has(member) {
			delete(t.barriers, member)
		}
	}
	t.prune()
}

// installed returns the current view, which must exist.
func (t *HandoffTracker) installed() *View { return t.history[len(t.history)-1] }

// PendingReleases is like Node.PendingReleases, but ignores the lease.
func (t *HandoffTracker) PendingReleases(owner func(*View) string) (members []string, assigned bool) {
	if len(t.history) == 0 || owner(t.installed()) != t.self {
		return nil, false
	}

	// A previous owner that is no longer in the view has stopped serving, so only the others can hold the identity.
	installed := t.installed()
	for _, previous := range t.previousOwners(owner) {
		mayHold := installed.Has(previous) && !t.releasedToSelf(previous, installed)
		if mayHold && !slices.Contains(members, previous) {
			members = append(members, previous)
		}
	}
	return members, true
}

// previousOwners returns an identity's owner in each replaced view. If views are missing from the history, any member may have owned it.
func (t *HandoffTracker) previousOwners(owner func(*View) string) (owners []string) {
	replaced := t.history[:len(t.history)-1]
	switch {
	case !t.rules.enforces(barriers): // only in a test: wait for no owner
		return nil
	case !t.rules.enforces(allBarriers): // only in a test: wait for the latest owner alone
		replaced = replaced[max(0, len(replaced)-1):]
	case !t.historyComplete:
		for _, m := range t.installed().Members {
			owners = append(owners, m.ID)
		}
		return owners
	}

	for _, v := range replaced {
		owners = append(owners, owner(v))
	}
	return owners
}

// releasedToSelf reports whether member has released what the installed view assigns to this member.
// Barriers for other views do not count, because their assignments differ.
func (t *HandoffTracker) releasedToSelf(member string, installed *View) bool {
	return member == t.self || t.barriers[member].view == installed.Stamp
}

// prune forgets the earlier views once every other member has sent a barrier to all members for the installed view. Each of them then
// runs only what that view assigns to it, so the earlier views no longer matter.
func (t *HandoffTracker) prune() {
	alreadyPruned := len(t.history) == 1 && t.historyComplete
	if len(t.history) == 0 || alreadyPruned {
		return
	}

	installed := t.installed()
	for i := range installed.Members {
		if id := installed.Members[i].ID; id != t.self && !t.releasedToAll(id, installed) {
			return
		}
	}
	t.history = []*View{installed}
	t.historyComplete = true
}

// due returns when a failed member has certainly stopped serving, so that a view without it may be written. It returns maxTime if that is
// not known yet. The removal r is a monitor's record of which voters have excluded that member. sealedAt is when the installed view was
// sealed, or maxTime if it has not been.
//
// R1 to R3 are the names of the rules in docs/protocol.md.
func (r *removal) due(params *Params, sealedAt time.Duration) time.Duration {
	expiries := r.expiries() // for each of those voters, when its last grant to the member expires; earliest first
	quorum := Quorum(len(r.voters))
	if len(expiries) < quorum || sealedAt == maxTime {
		return maxTime
	}

	// R2 and R3: the member may have a lease from an earlier view. None has been granted since this view was sealed, so wait for one
	// lease duration from then. Outlast adds an allowance for clocks that run at different rates.
	due := sealedAt
	if params.enforces(oldLeases) {
		due += params.Outlast(params.Lease)
	}

	// R1: its lease in this view needs a majority of grants, which is impossible once those of a majority have expired.
	if params.enforces(leaseWait) {
		due = max(due, expiries[quorum-1])
	}
	return due
}
