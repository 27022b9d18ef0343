package link

import (
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// useInbound routes all traffic for an undialable node over the session that the node opened,
// for as long as that session lasts. It does nothing if the outbound link is connected.
func (t *table) useInbound(address string, why diagnosis) {
	known := t.route(address)
	s, l := known.accepted, known.link
	if known.inboundOnly || s == nil || s.replies == nil {
		return
	}
	if l != nil {
		if up, _ := l.peer(); up != nil {
			return
		}
		l.moveTo(s.replies, wire.Fault(wire.ErrUnreachable, "cannot dial %s: %s", address, why))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.routes[address].accepted == s {
		t.updateRoute(address, func(known *route) { known.inboundOnly = true })
	}
}

// keepQueueForReconnect is called when s has failed. If s was carrying all traffic to an undialable node,
// wait keeps the queued messages until the node opens another session, for up to
// DeadAfter.
func (e *Endpoint) keepQueueForReconnect(s *session) {
	known := e.table.route(s.Address)
	if known.accepted != s || !known.inboundOnly || errors.Is(s.err, actor.ErrStopped) ||
		e.table.checkAlive(s.System) != nil || s.silence() > e.config.DeadAfter {
		return // no new session is expected
	}
	l := known.link
	dialed := l != nil && !l.isClosed()
	if !dialed {
		l = newLink(e, s.Address, false, len(s.replies.lanes))
		l.lastSystemID, l.incarnation = s.System, s.incarnation()
	}
	s.replies.mu.Lock()
	s.replies.session = nil
	s.replies.mu.Unlock()
	s.replies.moveTo(l, wire.Fault(wire.ErrUnreachable, "the connection opened by %s ended: %s", s.Address, statusText(s.err)))
	e.table.mu.Lock()
	open := e.table.open
	if open {
		e.table.updateRoute(s.Address, func(known *route) { known.link, known.inboundOnly = l, false })
	}
	if open && !dialed {
		e.startLink(l)
	}
	e.table.mu.Unlock()
	if !open {
		l.close(e.stoppingError(), 0)
	}
}

// moveTo closes a disconnected link and transfers its queued messages and watches to
// other. Messages sent during the transfer are rejected with reason, so that they cannot
// overtake the queued ones.
func (l *Link) moveTo(other *Link, reason error) {
	l.mu.Lock()
	if l.state == closed || l.session != nil {
		l.mu.Unlock()
		return
	}
	if len(l.lanes) != len(other.lanes) { // a different lane count would reorder an actor's messages
		l.mu.Unlock()
		l.close(reason, 0)
		return
	}
	watches, incarnation := l.watches, l.incarnation
	l.state = closed
	l.watches = nil
	l.err = reason
	l.retryAt = 0
	l.mu.Unlock()
	other.mu.Lock()
	endReason := incarnation.endedBy(other.incarnation, l.address)
	other.mu.Unlock()
	close(l.done)
	l.streams.close()
	for i, lane := range l.lanes {
		other.lanes[i].appendBatches(lane.close(reason))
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

// appendBatches queues batches transferred from another lane.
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
