package sim

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// process is a node with its clock and host. A restart creates a new process.
type process struct {
	id      int32
	machine int
	self    sealedview.Member
	node    *sealedview.Node
	clock   clock

	dead    bool // crashed, removed or left
	leaving bool
	paused  time.Duration // paused until this time
	asleep  time.Duration // when the machine was suspended, or 0
	backlog []event       // events that arrived during the pause
	tickAt  time.Duration // when the next tick is scheduled
	until   time.Duration // lease expiry after the last step, on the local clock
	leased  bool          // whether it had a lease after the last step
	without time.Duration // when it lost its lease; 0 if it has one or never had one

	host host
}

// clock has an arbitrary offset and a rate error in parts per million.
type clock struct {
	offset time.Duration
	ppm    time.Duration
}

func (c clock) local(at time.Duration) time.Duration {
	return c.offset + at + at*c.ppm/1e6
}

// real returns the first real time at which the clock reads at least local.
func (c clock) real(local time.Duration) time.Duration {
	t := time.Duration(float64(local-c.offset) / (1 + float64(c.ppm)/1e6))
	for c.local(t) >= local {
		t--
	}
	for c.local(t) < local {
		t++
	}
	return t
}

// serves reports whether p could dispatch a message, even if it is paused. A suspended
// process cannot, because it checks its clock again when it resumes.
func (p *process) serves(at time.Duration) bool {
	return !p.dead && p.asleep == 0 && p.node.Serves(p.clock.local(at))
}

// wake restarts a suspended process's clock and reports the suspension to its node.
func (w *world) wake(p *process) {
	if p.asleep == 0 {
		return
	}
	slept := p.clock.local(w.now) - p.clock.local(p.asleep)
	p.clock.offset -= slept
	p.asleep, p.until = 0, never // a surviving lease counts as regained, so it is rechecked
	if w.plan.lie != HiddenSleep {
		w.step(p, sealedview.Slept{For: slept})
	}
}

// spawn starts a new incarnation on a machine.
func (w *world) spawn(machine int, was sealedview.Past) {
	w.incarnations[machine]++
	p := &process{
		id:      int32(len(w.procs)),
		machine: machine,
		self: sealedview.Member{
			ID:      fmt.Sprintf("%c%d", 'a'+machine, w.incarnations[machine]),
			Address: fmt.Sprintf("10.0.0.%d:4040", machine+1),
			State:   sealedview.Active,
			Was:     was,
		},
		clock: clock{
			offset: time.Duration(w.rng.Int64N(int64(time.Hour))),
			ppm:    time.Duration(w.rng.IntN(2*w.plan.ppm+1) - w.plan.ppm),
		},
		tickAt: -1,
		until:  never,
	}
	if w.plan.proofs {
		p.self.Process = p.self.ID
	}
	p.host.answers, p.host.told = make(map[string]identities), make(map[string]bool)
	p.node = sealedview.NewNode(sealedview.Config{
		Self: p.self, Cluster: fmt.Sprintf("cluster of %s", p.self.ID), Params: w.plan.params,
		Started: w.wallClock(p), Stagger: w.plan.stagger,
	})
	w.procs = append(w.procs, p)
	w.byID[p.self.ID] = p
	w.running[machine] = p
	w.note(note{what: noteStart, proc: p.id})
	w.push(event{at: w.now, kind: announce, proc: p.id})
	w.step(p, sealedview.Tick{})
}

// wallClock returns p's wall clock time when its monotonic clock reads zero. Depending on
// the plan, it may be hours off, or zero on every machine to produce equal epochs.
func (w *world) wallClock(p *process) uint64 {
	switch {
	case w.plan.stoppedWallClock:
		return 0
	case w.plan.wrongWallClocks:
		return uint64(1_700_000_000_000 + w.rng.Int64N(7_200_000))
	}
	return 1_700_000_000_000 - uint64(p.clock.offset.Milliseconds())
}

// stop terminates a process.
func (w *world) stop(p *process, why string) {
	w.note(note{what: noteStop, proc: p.id, text: why})
	p.dead = true
	p.backlog = nil
	p.host.drop()
	w.running[p.machine] = nil
	w.store.forget(w, p)
}

// step delivers an event to a node and performs the effects.
func (w *world) step(p *process, e sealedview.Event) {
	local := p.clock.local(w.now)
	effects := p.node.Step(local, e)
	w.steps++
	var installed *sealedview.View
	evicted := false
	for _, effect := range effects {
		switch effect := effect.(type) {
		case sealedview.Send:
			w.send(p, effect.To, effect.Message)
		case sealedview.ReadStore:
			w.ask(p, &operation{proc: p, sent: local})
		case sealedview.WriteStore:
			w.note(note{what: noteWrite, proc: p.id, view: effect.View})
			w.ask(p, &operation{proc: p, sent: local, write: effect.View, version: effect.Version})
		case sealedview.Inquire:
			w.inquired(p, effect.Members)
		case sealedview.Installed:
			installed = effect.View
			w.note(note{what: noteInstall, proc: p.id, view: effect.View})
			w.checker.installed(w, p, effect.View)
		case sealedview.Evicted:
			w.note(note{what: noteEvicted, proc: p.id, view: effect.View})
			p.host.drop()
			evicted = true
		case sealedview.Warn:
			w.note(note{what: noteWarn, proc: p.id, text: effect.Text})
		case sealedview.Violated:
			w.fail("%s: %s", p.self.ID, effect.Text)
		}
	}
	if evicted {
		w.end(p)
		return
	}
	w.checker.stepped(w, p, local)
	if installed != nil {
		w.place(p, installed)
	}
	w.activate(p, local)
	if at := w.realOf(p); p.tickAt < 0 || at < p.tickAt {
		p.tickAt = at
		w.push(event{at: at, kind: tick, proc: p.id})
	}
}

// realOf returns the real time of p's next tick.
func (w *world) realOf(p *process) time.Duration {
	return max(w.now+1, p.clock.real(p.node.Next()))
}

// ticked delivers a tick if one is due. The deadline may have moved since the tick was
// scheduled.
func (w *world) ticked(p *process) {
	p.tickAt = -1
	if at := p.clock.real(p.node.Next()); at > w.now {
		p.tickAt = at
		w.push(event{at: at, kind: tick, proc: p.id})
		return
	}
	w.step(p, sealedview.Tick{})
}

// end stops a process that has left or been removed, and schedules its restart. A removed
// process rejoins quickly and reports its previous incarnation.
func (w *world) end(p *process) {
	if p.leaving {
		w.stop(p, "left")
		w.push(event{at: w.now + w.within(3*time.Second), kind: start, from: int32(p.machine)})
		return
	}
	w.stop(p, "evicted")
	w.push(event{at: w.now + w.within(100*time.Millisecond), kind: start, from: int32(p.machine), payload: p.node.Past()})
}
