package link

import (
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// This file keeps messages flowing to a peer that can dial this node, but that this node can't dial, as behind a one-way firewall.
//
// Normally the session that the peer has opened carries only this node's replies, and all other messages wait for this node's own
// link to connect. For an undialable peer, the queued messages move between the two:
//
//  1. When a probe has shown that dialing fails, useInbound moves them to the peer's session, which then carries everything.
//  2. If that session ends, keepQueueForReconnect moves them back to a dialing link, so that they are not lost at once.
//  3. When the peer has opened its next session, and dialing still fails, step 1 repeats.

// useInbound routes all messages for address over the session that the peer has opened, for as long as that session lasts. why is the
// reason that the peer can't be dialed. It does nothing if there is no such session, or if this node's own link is connected after all.
func (t *table) useInbound(address string, why diagnosis) {
	known := t.route(address)
	s := known.accepted
	if known.inboundOnly || s == nil || s.replies == nil {
		return
	}

	if l := known.link; l != nil {
		if l.currentSession() != nil {
			return
		}
		l.moveTo(s.replies, wire.Fault(wire.ErrUnreachable, "cannot dial %s: %s", address, why))
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if t.routes[address].accepted == s { // the session may have ended in the meantime
		t.updateRoute(address, func(r *route) { r.inboundOnly = true })
	}
}

// keepQueueForReconnect is called when a session that the peer has opened ends. If s was carrying all messages to the peer, it moves
// the queued ones to a dialing link. There they wait for up to Config.DeadAfter, like those for any disconnected peer.
func (e *Endpoint) keepQueueForReconnect(s *session) {
	known := e.table.route(s.Address)
	carriedEverything := known.accepted == s && known.inboundOnly
	peerIsGone := errors.Is(s.err, actor.ErrStopped) || e.table.checkAlive(s.System) != nil || s.silence() > e.config.DeadAfter
	if !carriedEverything || peerIsGone {
		return
	}

	l := known.link
	needsNewLink := l == nil || l.isClosed()
	if needsNewLink {
		l = newLink(e, s.Address, activeLink, len(s.replies.lanes))
		l.lastSystemID = s.System
		l.incarnation = s.incarnation()
	}

	// moveTo refuses to move a link that has a session.
	s.replies.mu.Lock()
	s.replies.session = nil
	s.replies.mu.Unlock()
	s.replies.moveTo(l, wire.Fault(wire.ErrUnreachable, "the connection opened by %s ended: %s", s.Address, statusText(s.err)))

	e.table.mu.Lock()
	if !e.table.open {
		e.table.mu.Unlock()
		l.close(e.stoppingError(), 0)
		return
	}
	defer e.table.mu.Unlock()
	e.table.updateRoute(s.Address, func(r *route) { r.link, r.inboundOnly = l, false })
	if needsNewLink {
		e.startLink(l)
	}
}

// moveTo closes l, and transfers its queued messages and its watches to other. It does nothing if l is closed or has a session.
// Messages that are sent to l during the transfer are rejected with reason, so that they cannot overtake the queued ones.
func (l *Link) moveTo(other *Link, reason error) {
	l.mu.Lock()
	if l.state == closed || l.session != nil {
		l.mu.Unlock()
		return
	}
	if len(l.lanes) != len(other.lanes) {
		// An actor's later messages would use another lane than its queued ones, and could overtake them. Reject the queued ones instead.
		l.mu.Unlock()
		l.close(reason, 0)
		return
	}
	watches := l.watches
	incarnation := l.incarnation
	l.state = closed
	l.watches = nil
	l.err = reason
	l.retryAt = 0 // a new link may replace l at once
	l.mu.Unlock()

	// The watches can't be transferred if other knows that the peer has restarted, or has given up on this node.
	other.mu.Lock()
	endReason := incarnation.endedBy(other.incarnation, l.address)
	other.mu.Unlock()

	close(l.done)
	l.streams.close()
	for i, lane := range l.lanes {
		batches := lane.close(reason)
		other.lanes[i].appendBatches(batches)
	}

	for w := range watches {
		err := endReason
		if err == nil {
			err = other.watch(w)
		}
		if err != nil {
			l.endpoint.node.Terminated(l.address, w, err)
		}
	}
}

// appendBatches queues the batches of another lane, regardless of the limit on queued bytes. If l is closed, it rejects their messages.
func (l *lane) appendBatches(batches []*wire.Batch) {
	l.mu.Lock()
	err := l.closeReason
	if err == nil {
		for _, b := range batches {
			l.link.queued.Add(int64(b.Size()))
		}
		l.queue = append(l.queue, batches...)
	}
	l.mu.Unlock()

	if err != nil {
		for _, b := range batches {
			l.link.refuse(b, err)
		}
	}
	wakeUp(l.wake)
}
