package sim

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// rollBack restores the store from a backup, usually a recent one.
func rollBack(n *nemesis) (string, func()) {
	s := n.store
	if len(s.history) < 2 {
		return "", nil
	}
	back := 1 + min(int(n.rng.ExpFloat64()*2), len(s.history)-2)
	r := s.history[len(s.history)-1-back]
	if !n.mayGoBack(r) {
		return "", nil
	}
	n.store.restore(r)
	return fmt.Sprintf("the store rolls back to %s", viewText(s.view)), nil
}

func deleteRecord(n *nemesis) (string, func()) {
	if !n.mayGoBack(record{}) {
		return "", nil
	}
	n.store.restore(record{})
	return "the record is deleted", nil
}

// replaceCluster deletes the record and starts a node, which can create a new cluster before any
// member notices.
func replaceCluster(n *nemesis) (string, func()) {
	m := n.procs.idle()
	if m < 0 || !n.mayGoBack(record{}) {
		return "", nil
	}
	n.store.unwatched = true
	n.store.restore(record{})
	n.store.unwatched = false
	n.push(event{at: n.now, kind: start, from: int32(m)})
	return fmt.Sprintf("the record is deleted, and machine %c starts", 'a'+m), nil
}

func garble(n *nemesis) (string, func()) {
	if !n.mayGoBack(record{}) {
		return "", nil
	}
	n.store.writes++
	n.store.restore(record{garbled: true, version: n.store.writes})
	n.push(event{at: n.now + n.within(10*time.Second), kind: repair, payload: n.deleteGarbage})
	return "the record is garbage", nil
}

// deleteGarbage simulates an operator deleting a corrupt record that no member could
// repair.
func (n *nemesis) deleteGarbage() {
	switch {
	case !n.store.garbled:
	case !n.reached():
		n.push(event{at: n.now + 100*time.Millisecond, kind: repair, payload: n.deleteGarbage})
	default:
		n.trace.fault("the corrupt record is deleted")
		n.store.restore(record{})
	}
}

// mayGoBack reports whether the protocol's guarantees cover a rollback to r at this
// moment. They do not cover losing a recent write when the store is a voter, there is
// only one member, or the other members have only just joined, because no second node
// would remember the write.
func (n *nemesis) mayGoBack(r record) bool {
	alone := func(v *sealedview.View) bool {
		return v == nil || len(v.Members) < 3
	}
	return n.reached() && (n.now-n.store.changed > 3*n.plan.params.Lease || !alone(n.store.view) && !alone(r.view) && n.remembered())
}

// remembered reports whether more than one running node knows the stored cluster.
func (n *nemesis) remembered() bool {
	known := 0
	for _, p := range n.procs.running {
		if p != nil && p.node.View() != nil && p.node.View().Cluster == n.store.view.Cluster {
			known++
		}
	}
	return known > 1
}

// reached reports whether every running process can reach the store.
func (n *nemesis) reached() bool {
	for _, p := range n.procs.running {
		if p != nil && n.net.cuts[p.machine][toStore] > 0 {
			return false
		}
	}
	return true
}
