package sim

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// network carries messages between machines.
type network struct {
	*scheduler
	latency time.Duration

	cuts   [maxMachines + 1][maxMachines + 1]int   // active faults per (from, to) link; the last index is the store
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
func (n *network) send(p, q *process, m sealedview.Message) {
	if _, push := m.(sealedview.ViewUpdate); push && n.unseen[q.machine] > 0 || n.muted[q.machine][messageType(m)] > 0 {
		return
	}
	n.carry(p, q, m)
}

// carry delivers a payload from p to q zero, one or two times.
func (n *network) carry(p, q *process, payload any) {
	if q.dead || n.cuts[p.machine][q.machine] > 0 || n.loss > 0 && n.rng.Float64() < n.loss {
		return
	}
	n.deliver(p, q, payload)
	if n.twice > 0 && n.rng.Float64() < n.twice {
		n.deliver(p, q, payload)
	}
}

func (n *network) deliver(p, q *process, payload any) {
	at := n.now + n.latency + n.within(n.latency)
	if n.delay > 0 {
		at += n.within(n.delay)
	}
	if last := &n.last[p.machine][q.machine]; !n.mixed {
		at = max(at, *last+1)
		*last = at
	}
	n.push(event{at: at, kind: deliver, proc: q.id, from: p.id, payload: payload})
}

// cut breaks the link in one direction, and returns a function that repairs it.
func (n *network) cut(from, to int) func() {
	n.cuts[from][to]++
	return func() { n.cuts[from][to]-- }
}

// partition splits the machines according to side, and returns a function that heals the
// partition.
func (n *network) partition(side func(int) bool) func() {
	var ends []func()
	for a := range maxMachines {
		for b := range maxMachines {
			if side(a) != side(b) {
				ends = append(ends, n.cut(a, b))
			}
		}
	}
	return endAll(ends)
}

func endAll(ends []func()) func() {
	return func() {
		for _, end := range ends {
			end()
		}
	}
}
