package sim

import (
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

var errStore = errors.New("store is unavailable")

// store is the simulated view store. It is linearizable unless a fault rolls it back.
type store struct {
	record
	history []record // every record written, in order
	writes  uint64
	joiners []sealedview.Member

	changed time.Duration // time of the last write or rollback
	back    bool          // the store has lost writes
	stalled time.Duration // the store does not respond until this time
	refused uint32        // bit set of the machines without write access
	fails   float64       // probability that a write fails; half of those are still applied
	late    float64       // probability that a write fails and is attempted again later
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

func (w *world) ask(p *process, o *operation) {
	if w.net.cut[p.machine][toStore] > 0 {
		o.answerError()
		w.push(event{at: w.now + w.within(storeTimeout), kind: respond, proc: p.id, payload: o})
		return
	}
	w.push(event{at: w.now + w.plan.storeLatency + w.within(w.plan.storeLatency), kind: arrive, proc: p.id, payload: o})
}

func (o *operation) answerError() {
	o.lost = true
	o.event = sealedview.Read{Sent: o.sent, Err: errStore}
	if o.write != nil {
		o.event = sealedview.Wrote{Sent: o.sent, Nonce: o.write.Nonce, Err: errStore}
	}
}

// arrived executes an operation at the store.
func (w *world) arrived(o *operation) {
	s := &w.store
	if left := s.stalled - w.now; left > 0 {
		if left > storeTimeout && !o.lost {
			o.answerError()
			w.push(event{at: w.now + storeTimeout, kind: respond, proc: o.proc.id, payload: o})
			if o.write == nil {
				return
			}
			o = &operation{proc: o.proc, sent: o.sent, write: o.write, version: o.version, lost: true}
		}
		w.push(event{at: s.stalled + w.within(50*time.Millisecond), kind: arrive, proc: o.proc.id, payload: o})
		return
	}
	if o.write == nil {
		o.event = w.readFor(o)
	} else if !w.injectWriteFault(o) {
		w.writeFor(o)
	}
	if o.lost && o.event == nil {
		return // the caller is no longer waiting
	}
	if w.net.cut[o.proc.machine][toStore] > 0 {
		o.answerError()
	}
	answer := w.plan.storeLatency + w.within(w.plan.storeLatency)
	if o.write != nil {
		answer += w.within(w.plan.lateAnswers)
	}
	w.push(event{at: w.now + answer, kind: respond, proc: o.proc.id, payload: o})
}

func (w *world) readFor(o *operation) sealedview.Event {
	s := &w.store
	e := sealedview.Read{Sent: o.sent, View: s.view, Version: s.version, Joiners: slices.Clone(s.joiners)}
	if s.garbled {
		e.View, e.Garbled = nil, errors.New("garbage")
	}
	return e
}

// injectWriteFault randomly injects a fault into a write, and reports whether it did.
func (w *world) injectWriteFault(o *operation) bool {
	s := &w.store
	if s.refused>>o.proc.machine&1 == 1 {
		o.answerError()
		return true
	}
	if o.lost || s.fails == 0 && s.late == 0 {
		return false
	}
	chance := w.rng.Float64()
	switch {
	case chance < s.fails/2: // fail without applying
	case chance < s.fails: // apply, then fail
		w.writeFor(o)
	case chance < s.fails+s.late: // fail now and apply later
		later := &operation{proc: o.proc, sent: o.sent, write: o.write, version: o.version, lost: true}
		w.push(event{at: w.now + w.within(3*time.Second), kind: apply, proc: o.proc.id, payload: later})
	default:
		return false
	}
	o.answerError()
	return true
}

// writeFor performs a compare-and-swap.
func (w *world) writeFor(o *operation) {
	s := &w.store
	applied := o.version == s.version
	if applied {
		w.checker.writes(w, o)
		s.writes++
		s.put(record{view: o.write, version: s.writes})
		s.changed = w.now
		s.joiners = slices.DeleteFunc(s.joiners, func(m sealedview.Member) bool { return o.write.Has(m.ID) })
		w.changed()
	}
	w.note(note{what: noteApply, proc: o.proc.id, view: o.write, flag: applied})
	o.event = sealedview.Wrote{Sent: o.sent, Nonce: o.write.Nonce, Applied: applied, Version: s.version}
	if o.lost {
		o.event = nil
	}
	if spring := w.ambush; applied && spring != nil && o.write.Seal == o.write.Nonce {
		w.ambush = nil
		spring(o.proc, o.write)
	}
}

func (s *store) put(r record) {
	s.record = r
	s.history = append(s.history, r)
}

// changed notifies the watchers, dropping some notifications.
func (w *world) changed() {
	for _, p := range w.running {
		if p != nil && w.net.cut[p.machine][toStore] == 0 && w.rng.IntN(10) > 0 && !w.unwatched {
			w.push(event{at: w.now + w.plan.storeLatency + w.within(30*time.Millisecond), kind: watch, proc: p.id})
		}
	}
}

func (w *world) watched(p *process) {
	if w.net.cut[p.machine][toStore] == 0 && w.store.stalled <= w.now {
		w.step(p, sealedview.Seen{View: w.store.view, Joiners: slices.Clone(w.store.joiners)})
	}
}

// announced publishes p's join request every second until p is a member.
func (w *world) announced(p *process) {
	s := &w.store
	if p.node.View() != nil {
		return
	}
	w.push(event{at: w.now + time.Second, kind: announce, proc: p.id})
	if w.net.cut[p.machine][toStore] > 0 || s.stalled > w.now || s.view != nil && s.view.Has(p.self.ID) {
		return
	}
	if !slices.ContainsFunc(s.joiners, func(m sealedview.Member) bool { return m.ID == p.self.ID }) {
		s.joiners = append(s.joiners, p.self)
		w.changed()
	}
}

// forget removes a stopped process's join request half of the time, since a real request
// can outlive its process.
func (s *store) forget(w *world, p *process) {
	if w.rng.IntN(2) == 0 {
		return // the request lingers
	}
	s.joiners = slices.DeleteFunc(s.joiners, func(m sealedview.Member) bool { return m.ID == p.self.ID })
}
