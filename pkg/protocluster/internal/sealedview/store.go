package sealedview

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// record is the node's knowledge of the store. At most one operation is in flight at a
// time.
type record struct {
	view         *View  // the view last seen in the store, or nil
	garbled      bool   // the record was corrupt
	read         bool   // at least one read has succeeded
	version      uint64 // the version last seen
	stale        bool   // a failed write suggests that the record has changed
	wanted       bool   // a read is needed as soon as possible
	reading      bool
	pending      *View         // the write in flight
	dated        bool          // the operation in flight began before a suspension
	mine         string        // the seal of the last view that this node wrote
	retry        time.Duration // earliest time for the next read
	since        time.Duration // start of the current run of reads without a long gap or a rollback
	rolledBack   bool          // the store has lost a write and has not been repaired yet
	rolledBackTo Stamp         // the view that the store held after that loss
	contact      time.Duration // when the last successful operation was sent
	nonces       uint64
}

// readIfNeeded reads the store if a read is needed.
func (n *Node) readIfNeeded() {
	if n.record.wanted && !n.busy() && n.now >= n.record.retry && !n.evicted {
		n.record.wanted, n.record.reading, n.record.dated = false, true, false
		n.record.retry = n.now + n.p.Renew/25 // rate-limit reads
		n.do(ReadStore{})
	}
}

func (n *Node) busy() bool { return n.record.reading || n.record.pending != nil }

// read handles the result of a read.
func (n *Node) read(e Read) {
	n.record.reading = false
	if e.Err != nil {
		n.record.retry, n.record.wanted = n.now+n.p.Renew, true
		return
	}
	if n.outdated() {
		return
	}
	n.recordContact(e.Sent)
	if n.view != nil && e.Sent < n.made && (e.View == nil || !e.View.follows(n.view)) {
		n.record.wanted = true // the read may predate the installed view
		return
	}
	if n.record.read && !n.continues(e) {
		n.recordRollback(e.Sent, e.View)
	}
	n.record.view, n.record.version, n.record.garbled = e.View, e.Version, e.Garbled != nil
	n.record.read, n.record.stale = true, false
	if n.view != nil && (e.View == nil || !e.View.succeeds(n.view)) {
		n.lease.Doubt(e.Sent)
	}
	if e.View == nil {
		n.overrideState.intent = "" // the intent was lost with the record
		n.lost(e.Garbled)
	} else {
		n.shown(e.Sent, e.View)
	}
	for i := range e.Joiners {
		n.recordExited(e.Joiners[i].Ended)
	}
	if n.view != nil && !n.evicted {
		n.updateJoiners(e.Joiners)
	}
}

// continues reports whether e is consistent with the previous read, assuming that the
// store has lost no writes.
func (n *Node) continues(e Read) bool {
	before := n.record.view
	switch {
	case n.record.garbled || e.Garbled != nil:
		return n.record.garbled && e.Garbled != nil
	case before != nil && e.View != nil:
		// If the installed view reappears after being lost, the store has been rolled
		// back again.
		back := n.view != nil && n.lease.doubt != maxTime && before.Stamp != n.view.Stamp && e.View.Stamp == n.view.Stamp
		return e.View.succeeds(before) && !back
	case before != nil:
		return false
	}
	return e.View == nil || e.View.Before.Epoch == 0 && n.view == nil // another node has created a cluster
}

// wrote handles the result of a write.
func (n *Node) wrote(e Wrote) {
	v := n.record.pending
	if v == nil || e.Nonce != v.Nonce {
		return
	}
	n.record.pending = nil
	if !e.Applied {
		n.record.wanted, n.record.stale = true, true
		if e.Err != nil {
			n.record.retry = n.now + n.p.Renew/2
		}
		return
	}
	if n.outdated() {
		return
	}
	n.recordContact(e.Sent)
	amends := v.Nonce != v.Seal // otherwise v is a new view, which a peer may have pushed before the store responded
	if b := n.record.view; amends && n.view != nil && v.Stamp == n.view.Stamp && (b == nil || b.Stamp != v.Stamp) {
		n.recordRollback(e.Sent, v) // the view was lost, and this write restored it with an intent
	}
	n.record.view, n.record.version, n.record.garbled = v, e.Version, false
	if n.view != nil && v.Epoch < n.view.Epoch {
		n.record.wanted = true // a newer view has been installed since
		return
	}
	n.shown(e.Sent, v)
}

// outdated reports whether a store response must be discarded because a suspension made
// its age unknown. If so, it schedules a new read.
func (n *Node) outdated() bool {
	if n.record.dated {
		n.record.wanted, n.record.stale = true, true
	}
	return n.record.dated
}

// recordContact records a response to a store request that was sent at the given time.
func (n *Node) recordContact(sent time.Duration) {
	if sent-n.record.contact > n.p.Term() {
		n.record.since = sent
	}
	n.record.contact = max(n.record.contact, sent)
}

// recordRollback records that the store has lost a write and now holds v.
func (n *Node) recordRollback(sent time.Duration, v *View) {
	n.record.since, n.record.rolledBack, n.record.rolledBackTo = sent, true, Stamp{}
	if v != nil {
		n.record.rolledBackTo = v.Stamp
	}
}

// repairsRollback reports whether the stored view v repairs a rollback. Other members must have had
// time to restore the lost view. In addition, v must have been written since the
// rollback, so that its epoch exceeds the lost ones.
func (n *Node) repairsRollback(now time.Duration, v Stamp) bool {
	return n.settled(now) && v != n.record.rolledBackTo
}

// settled reports whether the node has observed the store continuously for long enough to
// rely on it.
func (n *Node) settled(now time.Duration) bool {
	r := &n.record
	return now-r.contact < n.p.Term() && r.contact-r.since >= n.p.Outlast(n.p.Settle) || !n.p.keeps(settling)
}

// shown handles a view that the store held at some time after sent.
func (n *Node) shown(sent time.Duration, v *View) {
	n.observe(v)
	switch {
	case n.view == nil:
		n.enter(sent, v)
	case v.Cluster != n.view.Cluster:
		n.lost(fmt.Errorf("the record belongs to another cluster (%s)", v.Cluster))
	case v.Stamp == n.view.Stamp:
		n.confirm(sent, v)
	case n.follows(v):
		n.adopt(sent, v)
	default:
		n.diverged(v)
	}
}

// enter handles a stored view on a node that is not yet a member.
func (n *Node) enter(sent time.Duration, v *View) {
	switch {
	case v.Has(n.config.Self.ID):
		n.adopt(sent, v)
	case slices.Contains(v.Previous, n.config.Self.ID):
		n.evict(v) // it was admitted and removed unnoticed, and its vote may be needed to seal v
	case len(v.Members) == 0 && !n.busy(): // every member has left
		n.write(v.next([]Member{n.config.Self}, n.nonce(), n.millis()))
	}
}

// adopt installs a stored view. The view's author pushes it to all its members and to the
// members that it removed.
func (n *Node) adopt(sent time.Duration, v *View) {
	before := n.view
	n.install(v)
	if v.Seal == n.record.mine && before != nil {
		notified := map[string]bool{n.config.Self.ID: true}
		for _, members := range [][]Member{v.Members, before.Members} {
			for i := range members {
				if m := &members[i]; !notified[m.ID] {
					notified[m.ID] = true
					if p := n.peers[m.ID]; p != nil {
						p.pushed = n.now
					}
					n.do(Send{m, Push{v}})
				}
			}
		}
	}
	if !n.evicted {
		n.confirm(sent, v)
	}
}

// confirm handles a stored record of the installed view. The record confirms the view and
// serves as the store's grant.
func (n *Node) confirm(sent time.Duration, v *View) {
	n.view = v // the exclusions or the override may have changed
	n.excludes(v.Excluded)
	if v.Override != "" && n.p.keeps(overrideHides) {
		return // a pending override prevents confirmation
	}
	if n.record.rolledBack && !n.repairsRollback(sent, v.Stamp) {
		return // other members may be using a view that the store lost
	}
	n.record.rolledBack, n.lease.doubt = false, maxTime
	n.lease.Confirmation(sent)
	if n.settled(sent) && !slices.Contains(v.Excluded, n.config.Self.ID) {
		n.lease.Grant(StoreVoter, sent)
	}
}

// excludes records the members that the store excludes.
func (n *Node) excludes(ids []string) {
	maps.DeleteFunc(n.excluded, func(id string, _ time.Duration) bool { return !slices.Contains(ids, id) })
	for _, id := range ids {
		if _, known := n.excluded[id]; !known {
			n.excluded[id] = n.now
		}
	}
	for _, r := range n.removals {
		since, excluded := n.excluded[r.target]
		r.stored(n.p, since, excluded)
	}
}

// write starts a compare-and-swap of the record, unless another operation is in flight.
func (n *Node) write(v *View) {
	if n.busy() {
		return
	}
	if v.Seal == v.Nonce {
		n.record.mine = v.Seal
	}
	n.record.pending, n.record.dated = v, false
	n.do(WriteStore{v, n.record.version})
}

// mayWrite reports whether no store operation is in flight and the store holds the
// installed view without an override. It schedules a read if the cached record is out of
// date.
func (n *Node) mayWrite() bool {
	r := &n.record
	if r.stale || r.view == nil || r.view.Nonce != n.view.Nonce {
		r.wanted = true
		return false
	}
	return !n.busy() && n.view.Override == ""
}

// nonce returns a unique name for a write.
func (n *Node) nonce() string {
	n.record.nonces++
	return fmt.Sprintf("%s-%d", n.config.Self.ID, n.record.nonces)
}
