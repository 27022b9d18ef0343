package sealedview

import (
	"errors"
	"fmt"
	"time"
)

// This file reconciles the installed view with the record in the store.

// onRead handles the result of a read.
func (n *Node) onRead(e Read) {
	if !n.store.finishRead(e, n.lease.doubt != maxTime) {
		return
	}
	if n.view != nil && (e.View == nil || !e.View.succeeds(n.view)) {
		n.lease.Doubt(e.Sent)
	}
	if e.View == nil {
		n.overrider.intent = ""            // the intent was lost with the record
		n.restorer.onRecordLost(e.Garbled) // only a stored view can evict the node
	} else {
		n.onStoredView(e.Sent, e.View)
	}
	for i := range e.Joiners {
		n.peers.recordExited(e.Joiners[i].Ended, n.store.stored)
	}
	if n.view != nil && !n.evicted {
		n.joiners.update(e.Joiners)
	}
}

// onWriteResult handles the result of a write.
func (n *Node) onWriteResult(e WriteResult) {
	if n.store.awaits(e) && errors.Is(e.Err, ErrTooLarge) {
		n.joiners.recordTooLarge(n.store.pending)
	}
	if v := n.store.finishWrite(e); v != nil {
		n.onStoredView(e.Sent, v)
	}
}

// onStoredView handles a view that the store held at some time after sent.
func (n *Node) onStoredView(sent time.Duration, v *View) {
	n.overrider.observe(v)
	evicted := false
	switch {
	case n.view == nil && v.Has(n.self):
		n.adopt(sent, v)
	case n.view == nil:
		evicted = n.restorer.onNotListed(v)
	case v.Cluster != n.view.Cluster:
		evicted = n.restorer.onRecordLost(fmt.Errorf("the record belongs to another cluster (%s)", v.Cluster))
	case v.Stamp == n.view.Stamp:
		n.confirm(sent, v)
	case n.mayInstall(v):
		n.adopt(sent, v)
	default:
		evicted = n.restorer.onDiverged(v)
	}
	if evicted {
		n.evict(v)
	}
}

// adopt installs a stored view. The view's author pushes it to all its members and to the
// members that it removed.
func (n *Node) adopt(sent time.Duration, v *View) {
	before := n.view
	n.install(v)
	if v.Seal == n.store.ownSeal && before != nil {
		notified := map[string]bool{n.self: true}
		for _, members := range [][]Member{v.Members, before.Members} {
			for i := range members {
				if m := &members[i]; !notified[m.ID] {
					notified[m.ID] = true
					if p := n.peers.byID[m.ID]; p != nil {
						p.pushedAt = n.now
					}
					n.emit(Send{m, ViewUpdate{v}})
				}
			}
		}
	}
	if !n.evicted {
		n.confirm(sent, v)
	}
}

// confirm handles a stored record of the installed view.
func (n *Node) confirm(sent time.Duration, v *View) {
	n.view = v // the exclusions or the override may have changed
	n.detector.recordStoreExclusions(v.Excluded)
	unconfirmed := n.lease.confirmed == never
	n.lease.confirm(sent)
	if unconfirmed && n.lease.confirmed != never {
		n.renewer.viewConfirmed()
	}
}
