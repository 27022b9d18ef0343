package window

import (
	"errors"
	"iter"
)

// A hostState is the sender's side of its session with one host. It packs the queues of that host into batches, and keeps each batch
// until its ack is applied, so that the batch can be sent again unchanged.
//
// Package oneway has a goroutine for each host. That goroutine gets a batch from [Sender.Next], makes an attempt to send it, and ends
// the attempt with [Sender.Confirm] or [Sender.Fail]. It ends the session with [Sender.ApplyFinalAcks] or [Sender.Abandon].
type hostState[K comparable, M any] struct {
	address       string
	ready         []*queue[K, M] // the queues that may have messages for the next batch; they take turns
	batches       []*Batch[K, M] // the batches whose acks have not been applied, oldest first
	oldestUnacked uint64         // the number of batches[0], or of the next batch if there is none
	size          int            // the sum of the sizes of batches
}

// A Batch is a numbered set of messages for one host. Its header and messages never change, and another goroutine may
// read them until its ack is applied or its session is abandoned.
type Batch[K comparable, M any] struct {
	Header
	runs []run[K, M]
	size int

	stage   stage
	reached bool // an attempt that has ended may have reached the host
	ack     Ack  // set once the batch is answered
}

// A run is the part of a batch that is for one grain. A batch has at most one for each grain.
type run[K comparable, M any] struct {
	queue     *queue[K, M]
	entries   []entry[M]
	overdrawn bool // the entries may exceed the grain's limits
}

// A stage says how far a batch has got.
type stage uint8

const (
	due      stage = iota // an attempt has failed, so the batch must be sent again
	sending               // an attempt is in progress
	answered              // the ack has arrived, and is applied after those of the earlier batches
)

// All yields the messages of b with their grains.
func (b *Batch[K, M]) All() iter.Seq2[K, M] {
	return func(yield func(K, M) bool) {
		for _, r := range b.runs {
			for _, e := range r.entries {
				if !yield(r.queue.grain, e.message) {
					return
				}
			}
		}
	}
}

// Overdrawn yields the grains whose limits the messages in b may exceed, each with one of those messages.
func (b *Batch[K, M]) Overdrawn() iter.Seq2[K, M] {
	return func(yield func(K, M) bool) {
		for _, r := range b.runs {
			if r.overdrawn && !yield(r.queue.grain, r.entries[0].message) {
				return
			}
		}
	}
}

// stateOf returns the state of host, and creates it if necessary.
func (s *Sender[K, M]) stateOf(host string) *hostState[K, M] {
	h := s.hosts[host]
	if h == nil {
		h = &hostState[K, M]{address: host}
		s.hosts[host] = h
	}
	return h
}

// markReady adds q to the end of the ready list, unless it is already listed.
func (h *hostState[K, M]) markReady(q *queue[K, M]) {
	if q.listed != h {
		q.listed = h
		h.ready = append(h.ready, q)
	}
}

// sendable returns the entries of q that may join a batch of h. There are none if q was refused or rerouted since it was listed.
func (h *hostState[K, M]) sendable(q *queue[K, M]) []entry[M] {
	if q.host != h || q.refusal != nil {
		return nil
	}

	end := len(q.entries)
	if q.credit > 0 {
		end = min(end, q.credit)
	}
	if q.overdrafts > 0 { // a batch marks a whole run as overdrawn, so ordinary messages must not join that run
		end = min(end, q.overdrafts)
	}
	return q.entries[q.inFlight:max(end, q.inFlight)]
}

// Next begins an attempt to send a batch to host, and returns that batch, or nil if there is none to send. Batches that must be sent
// again come before new ones. Each attempt must end with [Sender.Confirm] or [Sender.Fail].
func (s *Sender[K, M]) Next(host string) *Batch[K, M] {
	h := s.hosts[host]
	if h == nil {
		return nil
	}
	for _, b := range h.batches {
		if b.stage == due {
			b.stage = sending
			return b
		}
	}

	tooMuchInFlight := len(h.batches) == MaxBatches || h.size >= s.limits.Flight
	if len(h.ready) == 0 || tooMuchInFlight {
		return nil
	}

	b := &Batch[K, M]{Number: h.oldestUnacked + uint64(len(h.batches)), OldestUnacked: h.oldestUnacked, stage: sending}
	h.fill(b, s.limits.Batch)
	if len(b.runs) == 0 {
		return nil
	}
	h.batches = append(h.batches, b)
	h.size += b.size
	return b
}

// fill adds messages to b from the ready queues, until b has the size limit. The first message is added whatever its size.
func (h *hostState[K, M]) fill(b *Batch[K, M], limit int) {
	for len(h.ready) > 0 {
		q := h.ready[0]
		entries := h.sendable(q)
		n := 0 // how many of them fit
		for n < len(entries) && (b.size == 0 || b.size+entries[n].size <= limit) {
			b.size += entries[n].size
			n++
		}
		if n == 0 && len(entries) > 0 {
			return // b is full, and q goes first in the next batch
		}

		h.ready[0] = nil // so that the array doesn't keep q alive
		h.ready = h.ready[1:]
		if q.listed == h {
			q.listed = nil
		}

		if n > 0 {
			b.runs = append(b.runs, run[K, M]{q, entries[:n], q.overdrafts > 0})
			q.inFlight += n
		}
		if n < len(entries) {
			h.markReady(q) // b is full, and the rest of q waits behind the other queues
			return
		}
	}
}

// Fail ends an attempt without an ack, so that b is sent again. The argument reached reports whether the host may
// have taken b in this attempt, or may yet do so.
func (s *Sender[K, M]) Fail(b *Batch[K, M], reached bool) {
	b.stage = due
	b.reached = b.reached || reached
}

// Confirm ends an attempt with the ack that host has returned for b. Acks are applied in the order of their batches, so this one may
// have to wait for a later call.
func (s *Sender[K, M]) Confirm(host string, b *Batch[K, M], ack Ack) (report Report[K, M]) {
	b.stage = answered
	b.reached = true
	b.ack = ack

	h := s.hosts[host]
	for len(h.batches) > 0 && h.batches[0].stage == answered {
		s.apply(h.batches[0], &report)
		h.size -= h.batches[0].size
		h.batches[0] = nil // so that the array doesn't keep the batch alive
		h.batches = h.batches[1:]
		h.oldestUnacked++
	}
	return report
}

// apply applies the ack of b, which is the oldest batch of its host, to the queue of each run.
//
// Suppose that b holds a1, a2, a3 for one grain and b1 for another, and the ack has a refusal at index 1. Then a1 and b1 leave their
// queues, and a2 and a3 stay. Their queue becomes unrouted once no later batch holds any of its messages.
func (s *Sender[K, M]) apply(b *Batch[K, M], report *Report[K, M]) {
	nacks := b.ack // those that are left
	first := 0     // the index in b of the run's first message
	for _, r := range b.runs {
		q := r.queue
		done := len(r.entries) // how many of them the host has taken or rejected
		var refusal error
		for len(nacks) > 0 && nacks[0].Index < first+len(r.entries) {
			nack := nacks[0]
			nacks = nacks[1:]
			switch {
			case nack.Index < first: // it is out of order
			case refusal != nil, q.refusal != nil: // an earlier refusal, in this batch or a previous one, covers its message
			case nack.isRefusal():
				done = nack.Index - first
				refusal = nack.Err
			default:
				report.Rejected = append(report.Rejected, Rejection[M]{r.entries[nack.Index-first].message, nack.Err})
			}
		}
		first += len(r.entries)

		q.inFlight -= len(r.entries)
		if q.refusal == nil { // otherwise the host has refused the whole run, to keep the order
			s.advance(q, done, refusal, report)
		}
		if q.refusal != nil && q.inFlight == 0 {
			q.unroute(report)
		}
	}
}

// advance records that the host has taken or rejected the first n messages of q, and has refused the next one unless refusal is nil.
func (s *Sender[K, M]) advance(q *queue[K, M], n int, refusal error, report *Report[K, M]) {
	if n > 0 {
		s.remove(q, n, report)
		q.refusals = 0
	}

	s.noteRoom(q)
	q.refusal = refusal
	q.full = errors.Is(refusal, ErrFull)
	if q.full {
		q.credit = 1
	} else if q.credit > 0 {
		q.credit += n
	}

	if refusal != nil {
		q.refusals++
	} else if len(q.entries) > q.inFlight {
		q.host.markReady(q)
	}
}

// unroute takes q from its host, and adds it to report, so that package oneway finds it a host again.
func (q *queue[K, M]) unroute(report *Report[K, M]) {
	q.host = nil
	q.inFlight = 0
	report.Unrouted = append(report.Unrouted, Unrouted[K]{q.grain, q.refusal, q.refusals})
}

func (b *Batch[K, M]) mayBeTaken() bool { return b.reached || b.stage == sending }

// InDoubt reports whether host may have taken a batch whose ack has not been applied.
func (s *Sender[K, M]) InDoubt(host string) bool {
	h := s.hosts[host]
	return h != nil && len(h.batches) > 0 && h.batches[0].mayBeTaken()
}

// ApplyFinalAcks ends the session with a host that has stopped taking messages, and has left a record of its acks. The function ackOf
// returns the recorded ack of a batch, or false if there is none. The sender keeps the messages that the host has not taken.
func (s *Sender[K, M]) ApplyFinalAcks(host string, ackOf func(*Batch[K, M]) (Ack, bool)) (report Report[K, M]) {
	h := s.hosts[host]
	if h == nil {
		return report
	}

	for _, b := range h.batches {
		ack, ok := ackOf(b)
		if !ok {
			break // the host has taken no later batch either
		}
		b.ack = ack
		s.apply(b, &report)
	}
	s.closeHost(h, &report)
	return report
}

// Abandon ends the session with host and its attempts, without final acks, as after a crash. The messages that the host may have taken
// are reported as unknown, and the sender keeps the others. A later batch for host needs a new session.
func (s *Sender[K, M]) Abandon(host string) (report Report[K, M]) {
	h := s.hosts[host]
	if h == nil {
		return report
	}

	for _, b := range h.batches {
		if !b.mayBeTaken() {
			break // the host has taken no later batch either
		}
		for _, r := range b.runs {
			if r.queue.refusal != nil {
				continue // the host has refused the grain in an earlier batch, so it can't have taken this run
			}
			for _, e := range r.entries {
				report.Unknown = append(report.Unknown, e.message)
			}
			s.remove(r.queue, len(r.entries), &report)
		}
	}
	s.closeHost(h, &report)
	return report
}

// closeHost removes h, and unroutes its queues.
func (s *Sender[K, M]) closeHost(h *hostState[K, M], report *Report[K, M]) {
	delete(s.hosts, h.address)
	for _, q := range s.queues {
		if q.host == h {
			q.unroute(report)
		}
	}
}
