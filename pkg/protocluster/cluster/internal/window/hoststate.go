package window

import (
	"errors"
	"iter"
	"slices"
)

// hostState is the sender's side of its session with one host.
type hostState[K comparable, M any] struct {
	host          string
	ready         []*queue[K, M] // includes every queue of this host that can add to a batch; they take turns
	batches       []*Batch[K, M] // those whose acks have not been applied, from number oldestUnacked on
	oldestUnacked uint64
	size          int // of batches
}

// A Batch is a numbered set of messages for one host. Its header and messages never change, and another goroutine may
// read them until its ack is applied or its session is abandoned.
type Batch[K comparable, M any] struct {
	Header
	runs []run[K, M]
	size int

	stage   stage
	reached bool // an attempt that has ended may have reached the host
	ack     Ack  // set if it is answered
}

// run is the part of a batch that is for one grain.
type run[K comparable, M any] struct {
	queue     *queue[K, M]
	entries   []entry[M]
	overdrawn bool // its entries may exceed the grain's limits
}

type stage uint8

const (
	due      stage = iota // it must be sent
	sending               // an attempt is in progress
	answered              // its ack waits for those of earlier batches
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

func (s *Sender[K, M]) stateOf(host string) *hostState[K, M] {
	l := s.hosts[host]
	if l == nil {
		l = &hostState[K, M]{host: host}
		s.hosts[host] = l
	}
	return l
}

func (l *hostState[K, M]) list(q *queue[K, M]) {
	if q.listed != l {
		q.listed, l.ready = l, append(l.ready, q)
	}
}

// sendable returns the entries of q that may join a batch of l.
func (l *hostState[K, M]) sendable(q *queue[K, M]) []entry[M] {
	if q.host != l || q.refusal != nil {
		return nil
	}

	end := len(q.entries)
	if q.credit > 0 {
		end = min(end, q.credit)
	}
	if q.overdrafts > 0 { // a batch says so for all of a grain's messages or for none
		end = min(end, q.overdrafts)
	}
	return q.entries[q.inFlight:max(end, q.inFlight)]
}

// Next begins an attempt to send a batch to host, and returns that batch, or nil if there is none to send. Each attempt
// must end with [Sender.Confirm] or [Sender.Fail].
func (s *Sender[K, M]) Next(host string) *Batch[K, M] {
	l := s.hosts[host]
	if l == nil {
		return nil
	}
	i := slices.IndexFunc(l.batches, func(b *Batch[K, M]) bool { return b.stage == due })
	if i >= 0 {
		l.batches[i].stage = sending
		return l.batches[i]
	}
	if len(l.ready) == 0 || len(l.batches) == MaxBatches || l.size >= s.limits.Flight {
		return nil
	}

	b := &Batch[K, M]{Number: l.oldestUnacked + uint64(len(l.batches)), OldestUnacked: l.oldestUnacked, stage: sending}
	l.fill(b, s.limits.Batch)
	if len(b.runs) == 0 {
		return nil
	}
	l.batches = append(l.batches, b)
	l.size += b.size
	return b
}

// fill adds messages to b from the ready queues, up to the given size.
func (l *hostState[K, M]) fill(b *Batch[K, M], limit int) {
	for len(l.ready) > 0 {
		q := l.ready[0]
		entries, n := l.sendable(q), 0
		for ; n < len(entries) && (b.size == 0 || b.size+entries[n].size <= limit); n++ {
			b.size += entries[n].size
		}
		if n == 0 && len(entries) > 0 {
			return // q goes first in the next batch
		}

		l.ready[0], l.ready = nil, l.ready[1:]
		if q.listed == l {
			q.listed = nil
		}
		if n > 0 {
			b.runs = append(b.runs, run[K, M]{q, entries[:n], q.overdrafts > 0})
			q.inFlight += n
		}
		if n < len(entries) {
			l.list(q)
			return
		}
	}
}

// Fail ends an attempt without an ack, so that b is sent again. The argument reached reports whether the host may
// have taken b in this attempt, or may yet do so.
func (s *Sender[K, M]) Fail(b *Batch[K, M], reached bool) {
	b.stage, b.reached = due, b.reached || reached
}

// Confirm ends an attempt with the ack of host on b.
func (s *Sender[K, M]) Confirm(host string, b *Batch[K, M], verdict Ack) (report Report[K, M]) {
	b.stage, b.reached, b.ack = answered, true, verdict
	l := s.hosts[host]
	for len(l.batches) > 0 && l.batches[0].stage == answered {
		s.apply(l.batches[0], &report)
		l.size -= l.batches[0].size
		l.batches[0], l.batches = nil, l.batches[1:]
		l.oldestUnacked++
	}
	return report
}

// apply applies the ack on b, which is the oldest batch of its host.
func (s *Sender[K, M]) apply(b *Batch[K, M], report *Report[K, M]) {
	verdict, first := b.ack, 0
	for _, r := range b.runs {
		q, taken := r.queue, len(r.entries)
		var refusal error
		for ; len(verdict) > 0 && verdict[0].Index < first+len(r.entries); verdict = verdict[1:] {
			switch e := verdict[0]; {
			case e.Index < first, refusal != nil, q.refusal != nil: // it says nothing new
			case e.isRefusal():
				taken, refusal = e.Index-first, e.Err
			default:
				report.Rejected = append(report.Rejected, Rejection[M]{r.entries[e.Index-first].message, e.Err})
			}
		}
		first += len(r.entries)

		q.inFlight -= len(r.entries)
		if q.refusal == nil {
			s.advance(q, taken, refusal, report)
		}
		if q.refusal != nil && q.inFlight == 0 {
			q.unroute(report)
		}
	}
}

// advance records that the host of q has taken n messages, and refused the next one unless refusal is nil.
func (s *Sender[K, M]) advance(q *queue[K, M], n int, refusal error, report *Report[K, M]) {
	if n > 0 {
		s.remove(q, n, report)
		q.refusals = 0
	}

	s.noteRoom(q)
	q.refusal, q.full = refusal, errors.Is(refusal, ErrFull)
	if q.full {
		q.credit = 1
	} else if q.credit > 0 {
		q.credit += n
	}

	if refusal != nil {
		q.refusals++
	} else if len(q.entries) > q.inFlight {
		q.host.list(q)
	}
}

func (q *queue[K, M]) unroute(report *Report[K, M]) {
	q.host, q.inFlight = nil, 0
	report.Unrouted = append(report.Unrouted, Unrouted[K]{q.grain, q.refusal, q.refusals})
}

func (b *Batch[K, M]) mayBeTaken() bool { return b.reached || b.stage == sending }

// InDoubt reports whether host may have taken a batch whose ack has not been applied.
func (s *Sender[K, M]) InDoubt(host string) bool {
	l := s.hosts[host]
	return l != nil && len(l.batches) > 0 && l.batches[0].mayBeTaken()
}

// ApplyFinalAcks is like [Sender.Abandon], but gives up no message. The host must have stopped taking messages, and judged must return
// the ack that it had reached on a batch by then, or false if it had none.
func (s *Sender[K, M]) ApplyFinalAcks(host string, judged func(*Batch[K, M]) (Ack, bool)) (report Report[K, M]) {
	l := s.hosts[host]
	if l == nil {
		return report
	}

	for _, b := range l.batches {
		verdict, ok := judged(b)
		if !ok {
			break
		}
		b.ack = verdict
		s.apply(b, &report)
	}
	s.closeHost(l, &report)
	return report
}

// Abandon ends the session with host, along with its attempts. A later batch for host needs a new session.
func (s *Sender[K, M]) Abandon(host string) (report Report[K, M]) {
	l := s.hosts[host]
	if l == nil {
		return report
	}

	for _, b := range l.batches {
		if !b.mayBeTaken() {
			break // the host has taken no later batch either
		}
		for _, r := range b.runs {
			if r.queue.refusal != nil {
				continue
			}
			for _, e := range r.entries {
				report.Unknown = append(report.Unknown, e.message)
			}
			s.remove(r.queue, len(r.entries), &report)
		}
	}
	s.closeHost(l, &report)
	return report
}

// closeHost removes l, and unroutes its queues.
func (s *Sender[K, M]) closeHost(l *hostState[K, M], report *Report[K, M]) {
	delete(s.hosts, l.host)
	for _, q := range s.queues {
		if q.host == l {
			q.unroute(report)
		}
	}
}
