package sim

import (
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

var errStore = errors.New("store is unavailable")

// store is the simulated view store. It is linearizable unless a fault rolls it back.
type store struct {
	*scheduler
	plan    *plan
	procs   *processes
	trace   *trace
	checker *checker
	net     *network

	record
	history []record // every record written, in order
	writes  uint64
	joiners []sealedview.Member

	changed   time.Duration  // time of the last write or rollback
	stalled   time.Duration  // the store does not respond until this time
	refused   uint32         // bit set of the machines without write access
	fails     float64        // probability that a write fails; half of those are still applied
	late      float64        // probability that a write fails and is attempted again later
	unwatched bool           // suppress watch notifications
	triggered triggeredFault // the pending triggered fault, or nil
}

// record is the contents of the store.
type record struct {
	view    *sealedview.View
	garbled bool
	version uint64
}

// operation is one request to the store.
type operation struct {
	proc    *process
	sent    time.Duration // on proc's clock
	write   *sealedview.View
	version uint64
	event   sealedview.Event // the response
	lost    bool             // the caller has already been sent an error
}

// storeTimeout is the timeout for store operations.
const storeTimeout = time.Second

// submit sends an operation to the store.
func (s *store) submit(o *operation) {
	if s.net.cuts[o.proc.machine][toStore] > 0 {
		o.answerError()
		s.push(event{at: s.now + s.within(storeTimeout), kind: respond, proc: o.proc.id, payload: o})
		return
	}
	s.push(event{at: s.now + s.plan.storeLatency + s.within(s.plan.storeLatency), kind: arrive, proc: o.proc.id, payload: o})
}

func (o *operation) answerError() {
	o.lost = true
	o.event = sealedview.Read{Sent: o.sent, Err: errStore}
	if o.write != nil {
		o.event = sealedview.WriteResult{Sent: o.sent, Nonce: o.write.Nonce, Err: errStore}
	}
}

// execute performs an operation that has reached the store, and schedules the response.
func (s *store) execute(o *operation) {
	if left := s.stalled - s.now; left > 0 {
		if left > storeTimeout && !o.lost {
			o.answerError()
			s.push(event{at: s.now + storeTimeout, kind: respond, proc: o.proc.id, payload: o})
			if o.write == nil {
				return
			}
			o = &operation{proc: o.proc, sent: o.sent, write: o.write, version: o.version, lost: true}
		}
		s.push(event{at: s.stalled + s.within(50*time.Millisecond), kind: arrive, proc: o.proc.id, payload: o})
		return
	}
	if o.write == nil {
		o.event = s.read(o)
	} else if !s.injectWriteFault(o) {
		s.write(o)
	}
	if o.lost && o.event == nil {
		return // the caller is no longer waiting
	}
	if s.net.cuts[o.proc.machine][toStore] > 0 {
		o.answerError()
	}
	answer := s.plan.storeLatency + s.within(s.plan.storeLatency)
	if o.write != nil {
		answer += s.within(s.plan.lateAnswers)
	}
	s.push(event{at: s.now + answer, kind: respond, proc: o.proc.id, payload: o})
}

func (s *store) read(o *operation) sealedview.Event {
	e := sealedview.Read{Sent: o.sent, View: s.view, Version: s.version, Joiners: slices.Clone(s.joiners)}
	if s.garbled {
		e.View, e.Garbled = nil, errors.New("garbage")
	}
	return e
}

// injectWriteFault randomly injects a fault into a write, and reports whether it did.
func (s *store) injectWriteFault(o *operation) bool {
	if s.refused>>o.proc.machine&1 == 1 {
		o.answerError()
		return true
	}
	if o.lost || s.fails == 0 && s.late == 0 {
		return false
	}
	chance := s.rng.Float64()
	switch {
	case chance < s.fails/2: // fail without applying
	case chance < s.fails: // apply, then fail
		s.write(o)
	case chance < s.fails+s.late: // fail now and apply later
		later := &operation{proc: o.proc, sent: o.sent, write: o.write, version: o.version, lost: true}
		s.push(event{at: s.now + s.within(3*time.Second), kind: apply, proc: o.proc.id, payload: later})
	default:
		return false
	}
	o.answerError()
	return true
}

// write performs a compare-and-swap, unless the view exceeds the size limit.
func (s *store) write(o *operation) {
	var err error
	if s.plan.exceedsLimit(len(o.write.Members)) {
		err = sealedview.ErrTooLarge
	}
	applied := err == nil && o.version == s.version
	if applied {
		s.checker.writes(o.proc, s.view, o.write)
		s.writes++
		s.record = record{view: o.write, version: s.writes}
		s.history = append(s.history, s.record)
		s.changed = s.now
		s.joiners = slices.DeleteFunc(s.joiners, func(m sealedview.Member) bool { return o.write.Has(m.ID) })
		s.notify()
	}
	if err != nil {
		s.trace.fault("the store has no room for the view from " + o.proc.self.ID)
	} else {
		s.trace.add(note{what: noteApply, proc: o.proc.id, view: o.write, flag: applied})
	}
	o.event = sealedview.WriteResult{Sent: o.sent, Nonce: o.write.Nonce, Applied: applied, Version: s.version, Err: err}
	if o.lost {
		o.event = nil
	}
	if fault := s.triggered; applied && fault != nil && o.write.Seal == o.write.Nonce {
		s.triggered = nil
		fault(o.proc, o.write)
	}
}

// notify schedules a notification for each watcher, but drops some of them.
func (s *store) notify() {
	for _, p := range s.procs.running {
		if p != nil && s.net.cuts[p.machine][toStore] == 0 && s.rng.IntN(10) > 0 && !s.unwatched {
			s.push(event{at: s.now + s.plan.storeLatency + s.within(30*time.Millisecond), kind: watch, proc: p.id})
		}
	}
}

// notification returns what p's watch reports now. ok is false if the notification is lost.
func (s *store) notification(p *process) (seen sealedview.StoreChanged, ok bool) {
	reachable := s.net.cuts[p.machine][toStore] == 0 && s.stalled <= s.now
	return sealedview.StoreChanged{View: s.view, Joiners: slices.Clone(s.joiners)}, reachable
}

// announce publishes p's join request every second until p is a member.
func (s *store) announce(p *process) {
	if p.node.View() != nil {
		return
	}
	s.push(event{at: s.now + time.Second, kind: announce, proc: p.id})
	if s.net.cuts[p.machine][toStore] > 0 || s.stalled > s.now || s.view != nil && s.view.Has(p.self.ID) {
		return
	}
	if !slices.ContainsFunc(s.joiners, func(m sealedview.Member) bool { return m.ID == p.self.ID }) {
		s.joiners = append(s.joiners, p.self)
		s.notify()
	}
}

// updateJoiner republishes p's join request, if it has one.
func (s *store) updateJoiner(p *process) {
	for i, m := range s.joiners {
		if m.ID == p.self.ID && s.net.cuts[p.machine][toStore] == 0 {
			s.joiners = slices.Clone(s.joiners)
			s.joiners[i] = p.self
			s.notify()
		}
	}
}

// forget removes a stopped process's join request half of the time, since a real request
// can outlive its process.
func (s *store) forget(p *process) {
	if s.rng.IntN(2) == 0 {
		return // the request lingers
	}
	s.joiners = slices.DeleteFunc(s.joiners, func(m sealedview.Member) bool { return m.ID == p.self.ID })
}

// restore replaces the record with r, violating linearizability.
func (s *store) restore(r record) {
	s.checker.rolledBack = true
	s.record, s.changed = r, s.now
	s.notify()
}
