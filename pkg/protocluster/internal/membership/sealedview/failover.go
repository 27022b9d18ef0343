package sealedview

import (
	"slices"
	"time"
)

// This file decides when the new owner of an identity may activate it. It needs a lease of its own, and each previous owner
// must be unable to serve the identity:
//
//   - One that is still a member must have released it, which it announces with a barrier.
//   - One that has failed must have lost its lease. The new owner needs no clock for that, because
//     the view without the failed member is not written until then.
//
// Outside tests, Params.enforces is always true.

// PendingReleases reports what an activation is waiting for. The function owner returns the member to which a view assigns the
// identity. If the node has a lease and is that member, assigned is true, and members lists the previous owners that may still hold
// the identity. The result is valid until the next Step.
//
// Instead of waiting for their barriers, the host may ask these members about the one identity. A reply substitutes for a barrier
// if it states that the member has installed exactly this view, does not hold the identity, and will not activate it under an
// older view. With all replies, the host must call PendingReleases again, and check that the view is the same.
func (n *Node) PendingReleases(now time.Duration, owner func(*View) string) (members []string, assigned bool) {
	if !n.Leased(now) {
		return nil, false
	}
	return n.barriers.handoffs.PendingReleases(owner)
}

// Leased reports whether the node has a lease in the installed view at now. A new activation needs
// one, and each view begins without it.
func (n *Node) Leased(now time.Duration) bool { return now < n.LeasedUntil() }

// A HandoffTracker remembers the views that a member has replaced, and the barriers that it has received. Its Node tells it
// about both, and asks it before each activation.
//
// A barrier means "I have installed this view, I hold nothing that it assigns to you, and I will never activate under an older
// view." A barrier to all members covers everything that the view assigns to other members.
type HandoffTracker struct {
	self            string
	history         []*View            // consecutive views; the last is installed
	historyComplete bool               // no member holds anything because of a view before history[0]
	barriers        map[string]barrier // by sender; handoff.go records them
	rules           *Params
}

// maxHistory limits the number of views that a HandoffTracker remembers. Beyond it, all members must send barriers.
const maxHistory = 64

// install appends the newly installed view to the history.
func (t *HandoffTracker) install(v *View) {
	isFirstView := v.Before.Epoch == 0 && !v.Forced
	continuesHistory := len(t.history) > 0 && !v.Forced && t.installed().Stamp == v.Before
	switch {
	case isFirstView:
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
	case !t.rules.enforces(barriers):
		return nil
	case !t.rules.enforces(allBarriers):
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

// prune forgets earlier views once every other member has released what the installed
// view assigns elsewhere.
func (t *HandoffTracker) prune() {
	alreadyPruned := len(t.history) == 1 && t.historyComplete
	if len(t.history) == 0 || alreadyPruned {
		return
	}
	v := t.installed()
	for i := range v.Members {
		if id := v.Members[i].ID; id != t.self && !t.releasedToAll(id, v) {
			return
		}
	}
	t.history = []*View{v}
	t.historyComplete = true
}

// due returns when a failed member may be removed from the view, or maxTime if that is not known yet. The view
// was sealed at the given time. R1 to R3 are the rules in docs/protocol.md.
func (r *removal) due(params *Params, sealedAt time.Duration) time.Duration {
	expiries := r.expiries() // of the member's last grants from the voters that have stopped renewing them, in increasing order
	quorum := Quorum(len(r.voters))
	if len(expiries) < quorum || sealedAt == maxTime {
		return maxTime
	}

	due := sealedAt
	if params.enforces(oldLeases) { // R2 and R3: its leases in earlier views have expired
		due += params.Outlast(params.Lease)
	}
	if params.enforces(leaseWait) { // R1: its lease in this view has expired
		due = max(due, expiries[quorum-1])
	}
	return due
}
