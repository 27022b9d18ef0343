package sealedview

import "time"

// outgoing is a barrier that a peer has not yet acknowledged. The zero value means none.
type outgoing struct {
	due, all bool
	sent     time.Duration
	pause    time.Duration // delay before retransmission; 0 if not sent yet
}

// release queues barriers after the host has released its activations.
//
// A barrier addressed to all members is sent only to the monitors, which relay it.
// Sending it directly would need a connection between every pair of members on every view
// change.
func (n *Node) release(e Released) {
	if n.view == nil || e.View != n.view.Stamp {
		return // the view has been superseded
	}
	all := e.To == ""
	if all {
		n.gather(n.config.Self.ID, e.View)
	}
	for _, p := range n.others {
		if e.To == p.ID || all && p.isMonitor {
			p.barrier = outgoing{due: true, all: all}
		}
	}
}

// relay schedules a monitor to forward the barriers it has collected to the non-monitors.
func (n *Node) relay() {
	for _, p := range n.others {
		if n.isMonitor && !p.isMonitor {
			p.relay = outgoing{due: true, all: true, sent: n.now, pause: n.retransmitDelay()}
		}
	}
}

// gather records a barrier addressed to all members. If that completes the set on a
// monitor, gather schedules the relay and returns true. The oldest monitor relays
// immediately, and the others follow in turn unless the recipients have acknowledged.
func (n *Node) gather(from string, view Stamp) bool {
	before := n.gate.complete()
	n.gate.Barrier(from, view, true)
	if before || !n.isMonitor || !n.gate.complete() {
		return false
	}
	staggerDelay := n.staggerDelay()
	for _, p := range n.others {
		p.relay.sent, p.relay.pause = n.now, staggerDelay
	}
	return true
}

// retransmitDelay returns the initial retransmission delay for barriers. It is longer in large
// clusters, where a round of barriers takes more time.
func (n *Node) retransmitDelay() time.Duration {
	if len(n.others) > 4*maxMonitors {
		return n.p.Renew
	}
	return n.p.Renew / 4
}

// repeatBarriers retransmits barriers until they are acknowledged, with exponential
// backoff up to the renewal interval.
func (n *Node) repeatBarriers() {
	of := ""
	for _, p := range n.others {
		if n.dueToSend(&p.barrier) {
			n.do(Send{p.Member, Barrier{View: n.view.Stamp, All: p.barrier.all}})
		}
		if n.dueToSend(&p.relay) {
			if of == "" {
				of = n.gate.gathered()
			}
			n.do(Send{p.Member, Barrier{View: n.view.Stamp, All: true, Of: of}})
		}
	}
}

// dueToSend reports whether o is due to be sent, and if so schedules its retransmission.
func (n *Node) dueToSend(o *outgoing) bool {
	if !o.due || n.now-o.sent < o.pause {
		return false
	}
	o.sent = n.now
	o.pause = min(max(2*o.pause, n.retransmitDelay()), n.p.Renew)
	return true
}

func (n *Node) hasBarriers() bool {
	for _, p := range n.others {
		if p.barrier.due || p.relay.due {
			return true
		}
	}
	return false
}

// released handles and acknowledges a barrier. A relayed set of barriers is acknowledged
// only when it is complete.
func (n *Node) released(p *peer, b Barrier) bool {
	switch {
	case b.Of != "":
		if b.View == n.view.Stamp && p.isMonitor {
			n.receiveRelayed(p, b)
		}
	case b.View.Epoch >= n.view.Epoch:
		n.do(Send{p.Member, Heard{b.View, b.All}})
		if b.All {
			return n.gather(p.ID, b.View)
		}
		n.gate.Barrier(p.ID, b.View, false)
	}
	return false
}

// receiveRelayed handles barriers relayed by a monitor. The first complete set is acknowledged
// to every monitor, so that they all stop relaying.
func (n *Node) receiveRelayed(p *peer, b Barrier) {
	before := n.gate.complete()
	if !n.gate.relayed(b.Of) {
		return
	}
	for _, c := range n.monitors {
		if c == p || !before {
			n.do(Send{c.Member, Heard{b.View, true}})
		}
	}
}

// heard clears o if h acknowledges it.
func (o *outgoing) heard(view Stamp, h Heard) {
	if o.due && h.View == view && (h.All || !o.all) {
		*o = outgoing{}
	}
}
