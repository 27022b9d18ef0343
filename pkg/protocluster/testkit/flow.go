package testkit

import (
	"slices"
	"time"
)

// kind is the type of a segment, named as in TCP.
type kind uint8

const (
	data   kind = iota
	syn         // requests a connection
	synack      // accepts the request
	ack         // completes the handshake
	fin         // ends the data
	rst         // reports that the connection does not exist
)

// A segment is the data of one Write, or one step of a handshake.
type segment struct {
	kind kind
	data []byte
	sent time.Time // time of the first transmission
	due  time.Time // arrival time; zero while the link is cut
}

// retransmission returns the first time, from now on, at which TCP would retransmit s.
func (s segment) retransmission(now time.Time) time.Time {
	timeout, linear := firstRetry, 1
	if s.kind == syn || s.kind == synack {
		timeout, linear = firstSYNRetry, linearRetries
	}
	at := s.sent.Add(timeout)
	for n := 1; at.Before(now); n++ {
		if n >= linear {
			timeout = min(2*timeout, maxRetryDelay)
		}
		at = at.Add(timeout)
	}
	return at
}

// A flow is one direction of a connection. It is guarded by the network's mutex.
type flow struct {
	link     *link
	from, to *conn
	key      uint64 // seeds each segment's random delay
	number   uint64 // number of segments scheduled so far

	flight  []segment // segments in flight, in order
	arrived [][]byte  // data that has arrived but is unread
	size    int       // bytes in flight and arrived
	ended   bool      // a FIN has arrived
	last    time.Time // arrival time of the latest segment, which keeps segments in order
	alarm   *time.Timer
	armed   time.Time // when alarm fires; zero if it is not set
}

// send queues s on the link.
func (f *flow) send(s segment) {
	s.sent = time.Now()
	f.flight = append(f.flight, s)
	f.size += len(s.data)
	if f.link.open() {
		f.schedule(&f.flight[len(f.flight)-1])
		f.deliverDue()
	}
}

func (f *flow) schedule(s *segment) {
	policy, due := f.link.policy(), time.Now()
	if policy.Rate > 0 {
		if f.link.free.After(due) {
			due = f.link.free
		}
		due = due.Add(time.Duration(len(s.data)) * time.Second / time.Duration(policy.Rate))
		f.link.free = due
	}
	f.number++
	due = due.Add(policy.delay(f.key, f.number))
	if due.Before(f.last) {
		due = f.last
	}
	s.due, f.last = due, due
}

// deliverDue delivers the segments that are due and sets the alarm for the next one. A
// segment with no delay is delivered during send, without a timer.
func (f *flow) deliverDue() {
	for len(f.flight) > 0 && f.link.open() {
		if next := f.flight[0].due; time.Until(next) > 0 {
			f.wake(next)
			return
		}
		s := f.flight[0]
		f.flight = f.flight[1:]
		f.arrive(s)
	}
}

func (f *flow) wake(at time.Time) {
	switch {
	case f.armed.Equal(at):
		return
	case f.alarm == nil:
		f.alarm = time.AfterFunc(time.Until(at), f.ring)
	default:
		f.alarm.Reset(time.Until(at))
	}
	f.armed = at
}

func (f *flow) ring() {
	f.link.network.mu.Lock()
	defer f.link.network.mu.Unlock()
	f.armed = time.Time{}
	f.deliverDue()
}

func (f *flow) hold() {
	for i := range f.flight {
		f.flight[i].due = time.Time{}
	}
	f.last = time.Time{}
}

func (f *flow) release() {
	if policy := f.link.policy(); policy.Backoff && len(f.flight) > 0 {
		f.last = f.flight[0].retransmission(time.Now()).Add(policy.Latency)
	}
	for i := range f.flight {
		f.schedule(&f.flight[i])
	}
	f.deliverDue()
}

// room returns the free space in the window.
func (f *flow) room() int {
	if w := f.link.policy().Window; w > 0 {
		return w - f.size
	}
	return defaultWindow - f.size
}

// drop discards the segments in flight.
func (f *flow) drop() {
	for _, s := range f.flight {
		f.size -= len(s.data)
	}
	f.flight = nil
}

// discard discards the data that has arrived but is unread.
func (f *flow) discard() {
	for _, b := range f.arrived {
		f.size -= len(b)
	}
	f.arrived = nil
}

// finish removes a finished flow from its link.
func (f *flow) finish() {
	f.drop()
	if f.alarm != nil {
		f.alarm.Stop()
	}
	f.link.flows = slices.DeleteFunc(f.link.flows, func(g *flow) bool { return g == f })
}

// arrive handles s at the destination machine. A segment for an unknown connection gets
// an RST in response. A cut delays the RST, just as it would delay the response to a
// retransmission.
func (f *flow) arrive(s segment) {
	c := f.to
	switch s.kind {
	case syn:
		c.greet(f.link.to.listeners[c.local.port])
	case synack:
		c.granted()
	case ack:
		c.offered()
	case fin:
		f.ended = true
	case rst:
		c.reset()
	case data:
		if c.state != open {
			f.size -= len(s.data)
			c.out.send(segment{kind: rst})
			break
		}
		f.arrived = append(f.arrived, s.data)
	}
	c.changed.Broadcast()
}

// take moves received data into p.
func (f *flow) take(p []byte) (n int) {
	for n < len(p) && len(f.arrived) > 0 {
		k := copy(p[n:], f.arrived[0])
		if n += k; k == len(f.arrived[0]) {
			f.arrived[0] = nil
			f.arrived = f.arrived[1:]
		} else {
			f.arrived[0] = f.arrived[0][k:]
		}
	}
	f.size -= n
	f.from.changed.Broadcast()
	return n
}
