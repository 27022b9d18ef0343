package sim

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// rollBack restores the store from a backup, usually a recent one.
func rollBack(w *world) (string, func()) {
	s := &w.store
	if len(s.history) < 2 {
		return "", nil
	}
	back := 1 + min(int(w.rng.ExpFloat64()*2), len(s.history)-2)
	r := s.history[len(s.history)-1-back]
	if !w.mayGoBack(r) {
		return "", nil
	}
	w.goBack(r)
	return fmt.Sprintf("the store rolls back to %s", viewText(s.view)), nil
}

func deleteRecord(w *world) (string, func()) {
	if !w.mayGoBack(record{}) {
		return "", nil
	}
	w.goBack(record{})
	return "the record is deleted", nil
}

// replaceCluster deletes the record and starts a node, which can create a new cluster before any
// member notices.
func replaceCluster(w *world) (string, func()) {
	m := w.idle()
	if m < 0 || !w.mayGoBack(record{}) {
		return "", nil
	}
	w.unwatched = true
	w.goBack(record{})
	w.unwatched = false
	w.push(event{at: w.now, kind: start, from: int32(m)})
	return fmt.Sprintf("the record is deleted, and machine %c starts", 'a'+m), nil
}

func garble(w *world) (string, func()) {
	if !w.mayGoBack(record{}) {
		return "", nil
	}
	w.store.writes++
	w.goBack(record{garbled: true, version: w.store.writes})
	w.push(event{at: w.now + w.within(10*time.Second), kind: repair, payload: w.deleteGarbage})
	return "the record is garbage", nil
}

// deleteGarbage simulates an operator deleting a corrupt record that no member could
// repair.
func (w *world) deleteGarbage() {
	switch {
	case !w.store.garbled:
	case !w.reached():
		w.push(event{at: w.now + 100*time.Millisecond, kind: repair, payload: w.deleteGarbage})
	default:
		w.note(note{what: noteFault, proc: -1, text: "the corrupt record is deleted"})
		w.goBack(record{})
	}
}

// mayGoBack reports whether the protocol's guarantees cover a rollback to r at this
// moment. They do not cover losing a recent write when the store is a voter, there is
// only one member, or the other members have only just joined, because no second node
// would remember the write.
func (w *world) mayGoBack(r record) bool {
	alone := func(v *sealedview.View) bool {
		return v == nil || len(v.Members) < 3
	}
	return w.reached() && (w.now-w.store.changed > 3*w.plan.params.Lease || !alone(w.store.view) && !alone(r.view) && w.remembered())
}

// remembered reports whether more than one running node knows the stored cluster.
func (w *world) remembered() bool {
	known := 0
	for _, p := range w.running {
		if p != nil && p.node.View() != nil && p.node.View().Cluster == w.store.view.Cluster {
			known++
		}
	}
	return known > 1
}

// reached reports whether every running process can reach the store.
func (w *world) reached() bool {
	for _, p := range w.running {
		if p != nil && w.net.cut[p.machine][toStore] > 0 {
			return false
		}
	}
	return true
}

// goBack replaces the record with r, violating linearizability.
func (w *world) goBack(r record) {
	s := &w.store
	s.back = true
	s.record, s.changed = r, w.now
	w.changed()
}
