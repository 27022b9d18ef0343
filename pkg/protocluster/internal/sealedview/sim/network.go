package sim

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// network carries messages between machines.
type network struct {
	cut    [maxMachines + 1][maxMachines + 1]int   // active faults per (from, to) link; the last index is the store
	last   [maxMachines][maxMachines]time.Duration // arrival time of each link's last message, to preserve order
	unseen [maxMachines]int                        // active faults that hide views from each machine
	muted  [maxMachines][messageTypes + 1]int      // active faults that drop each message type
	loss   float64
	twice  float64
	delay  time.Duration // maximum extra latency
	mixed  bool          // messages may be reordered
}

// toStore is the store's index in the network.
const toStore = maxMachines

// send sends a protocol message, subject to the active faults. A node never sends to
// itself.
func (w *world) send(p *process, to *sealedview.Member, m sealedview.Message) {
	q := w.byID[to.ID]
	if q == nil {
		w.fail("%s sent a message to unknown member %q", p.self.ID, to.ID)
		return
	}
	if _, push := m.(sealedview.Push); push && w.net.unseen[q.machine] > 0 || w.net.muted[q.machine][messageType(m)] > 0 {
		return
	}
	w.carry(p, q, m)
}

// carry delivers a payload from p to q zero, one or two times.
func (w *world) carry(p, q *process, payload any) {
	n := &w.net
	if q.dead || n.cut[p.machine][q.machine] > 0 || n.loss > 0 && w.rng.Float64() < n.loss {
		return
	}
	w.deliver(p, q, payload)
	if n.twice > 0 && w.rng.Float64() < n.twice {
		w.deliver(p, q, payload)
	}
}

func (w *world) deliver(p, q *process, payload any) {
	n := &w.net
	at := w.now + w.plan.latency + w.within(w.plan.latency)
	if n.delay > 0 {
		at += w.within(n.delay)
	}
	if last := &n.last[p.machine][q.machine]; !n.mixed {
		at = max(at, *last+1)
		*last = at
	}
	w.push(event{at: at, kind: deliver, proc: q.id, from: p.id, payload: payload})
}
