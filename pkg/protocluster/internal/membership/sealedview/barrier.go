package sealedview

import "time"

// barrierExchange sends this node's barriers, relays those of other members, and records
// in the handoff tracker the barriers that arrive.
type barrierExchange struct {
	*env
	peers *peerTable

	handoffs *HandoffTracker
}

// outgoing is a barrier that a peer has not yet acknowledged. The zero value means none.
type outgoing struct {
	unacknowledged bool
	toAll          bool // see Barrier.ToAll
	sentAt         time.Duration
	pause          time.Duration // delay before retransmission; 0 if not sent yet
}

// install moves the handoff tracker to a newly installed view. A monitor also schedules the
// barriers it has collected to be forwarded to the non-monitors.
func (x *barrierExchange) install() {
	x.handoffs.install(x.view)
	for _, p := range x.peers.others {
		if x.peers.isMonitor && !p.isMonitor {
			p.relay = outgoing{unacknowledged: true, toAll: true, sentAt: x.now, pause: x.retransmitDelay()}
		}
	}
}

// release queues barriers after the host has released its activations.
//
// A barrier addressed to all members is sent only to the monitors, which relay it.
// Sending it directly would need a connection between every pair of members on every view
// change.
func (x *barrierExchange) release(e Released) {
	if x.view == nil || e.View != x.view.Stamp {
		return // the view has been superseded
	}
	toAll := e.To == ""
	if toAll {
		x.gather(x.self, e.View)
	}
	for _, p := range x.peers.others {
		if e.To == p.ID || toAll && p.isMonitor {
			p.barrier = outgoing{unacknowledged: true, toAll: toAll}
		}
	}
}

// gather records a barrier addressed to all members. If that completes the set on a
// monitor, gather schedules the relay and returns true. The oldest monitor relays
// immediately, and the others follow in turn unless the recipients have acknowledged.
func (x *barrierExchange) gather(from string, view Stamp) bool {
	wasComplete := x.handoffs.allReleased()
	x.handoffs.Barrier(from, view, true)
	if wasComplete || !x.peers.isMonitor || !x.handoffs.allReleased() {
		return false
	}
	staggerDelay := x.peers.staggerDelay()
	for _, p := range x.peers.others {
		p.relay.sentAt, p.relay.pause = x.now, staggerDelay
	}
	return true
}

// retransmitDelay returns the initial retransmission delay for barriers. It is longer in large
// clusters, where a round of barriers takes more time.
func (x *barrierExchange) retransmitDelay() time.Duration {
	if len(x.peers.others) > 4*maxMonitors {
		return x.params.Renew
	}
	return x.params.Renew / 4
}

// retransmit retransmits barriers until they are acknowledged, with exponential
// backoff up to the renewal interval.
func (x *barrierExchange) retransmit() {
	bitmap := "" // computed when the first relay needs it
	for _, p := range x.peers.others {
		if x.dueToSend(&p.barrier) {
			x.emit(Send{p.Member, Barrier{View: x.view.Stamp, ToAll: p.barrier.toAll}})
		}
		if x.dueToSend(&p.relay) {
			if bitmap == "" {
				bitmap = x.handoffs.barrierBitmap()
			}
			x.emit(Send{p.Member, Barrier{View: x.view.Stamp, ToAll: true, RelayedBitmap: bitmap}})
		}
	}
}

// dueToSend reports whether o is due to be sent, and if so schedules its retransmission.
func (x *barrierExchange) dueToSend(o *outgoing) bool {
	if !o.unacknowledged || x.now-o.sentAt < o.pause {
		return false
	}
	o.sentAt = x.now
	o.pause = min(max(2*o.pause, x.retransmitDelay()), x.params.Renew)
	return true
}

// pending reports whether any barrier is unacknowledged.
func (x *barrierExchange) pending() bool {
	for _, p := range x.peers.others {
		if p.barrier.unacknowledged || p.relay.unacknowledged {
			return true
		}
	}
	return false
}

// receive handles and acknowledges a barrier. A relayed set of barriers is acknowledged
// only when it is complete. The result reports whether a relay has become due.
func (x *barrierExchange) receive(p *peer, b Barrier) bool {
	switch {
	case b.RelayedBitmap != "":
		if b.View == x.view.Stamp && p.isMonitor {
			x.receiveRelayed(p, b)
		}
	case b.View.Epoch >= x.view.Epoch:
		x.emit(Send{p.Member, BarrierAck{b.View, b.ToAll}})
		if b.ToAll {
			return x.gather(p.ID, b.View)
		}
		x.handoffs.Barrier(p.ID, b.View, false)
	}
	return false
}

// receiveRelayed handles barriers relayed by a monitor. The first complete set is acknowledged
// to every monitor, so that they all stop relaying.
func (x *barrierExchange) receiveRelayed(p *peer, b Barrier) {
	wasComplete := x.handoffs.allReleased()
	if !x.handoffs.recordBitmap(b.RelayedBitmap) {
		return
	}
	for _, monitor := range x.peers.monitors {
		if monitor == p || !wasComplete {
			x.emit(Send{monitor.Member, BarrierAck{b.View, true}})
		}
	}
}

// acknowledge clears o if ack covers it. The argument view is the installed view.
func (o *outgoing) acknowledge(view Stamp, ack BarrierAck) {
	if o.unacknowledged && ack.View == view && (ack.ToAll || !o.toAll) {
		*o = outgoing{}
	}
}
