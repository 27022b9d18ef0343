package sim

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// cluster runs the processes. It delivers events to their nodes, performs the nodes'
// effects and acts as their hosts.
type cluster struct {
	*scheduler
	plan    *plan
	procs   *processes
	trace   *trace
	checker *checker
	net     *network
	store   *store

	placement    placement
	incarnations [maxMachines]int
	steps        int // events delivered to nodes
}

// spawn starts a new incarnation on a machine.
func (c *cluster) spawn(machine int, was sealedview.Past) {
	c.incarnations[machine]++
	p := &process{
		id:      int32(len(c.procs.all)),
		machine: machine,
		self: sealedview.Member{
			ID:      fmt.Sprintf("%c%d", 'a'+machine, c.incarnations[machine]),
			Address: fmt.Sprintf("10.0.0.%d:4040", machine+1),
			State:   sealedview.Active,
			Was:     was,
		},
		clock: clock{
			offset: time.Duration(c.rng.Int64N(int64(time.Hour))),
			ppm:    time.Duration(c.rng.IntN(2*c.plan.ppm+1) - c.plan.ppm),
		},
		tickAt: -1,
		until:  never,
	}
	if c.plan.proofs {
		p.self.Process = p.self.ID
	}
	p.host.answers, p.host.barrierSent = make(map[string]identities), make(map[string]bool)
	params := c.plan.params
	params.RemovalDelay = c.plan.delays[machine]
	p.node = sealedview.NewNode(sealedview.Config{
		Self: p.self, Cluster: fmt.Sprintf("cluster of %s", p.self.ID), Params: params,
		Started: c.wallClock(p), Stagger: c.plan.stagger,
	})
	c.procs.all = append(c.procs.all, p)
	c.procs.byID[p.self.ID] = p
	c.procs.running[machine] = p
	c.trace.add(note{what: noteStart, proc: p.id})
	c.push(event{at: c.now, kind: announce, proc: p.id})
	c.step(p, sealedview.Tick{})
}

// wallClock returns p's wall clock time when its monotonic clock reads zero. Depending on
// the plan, it may be hours off, or zero on every machine to produce equal epochs.
func (c *cluster) wallClock(p *process) uint64 {
	switch {
	case c.plan.stoppedWallClock:
		return 0
	case c.plan.wrongWallClocks:
		return uint64(1_700_000_000_000 + c.rng.Int64N(7_200_000))
	}
	return 1_700_000_000_000 - uint64(p.clock.offset.Milliseconds())
}

// executeOn executes an event for p, or queues it until p resumes if p is paused.
func (c *cluster) executeOn(p *process, e event) {
	switch {
	case p.dead:
	case p.paused > c.now:
		if e.kind != resume {
			p.backlog = append(p.backlog, e)
		}
	case e.kind == resume:
		backlog := p.backlog
		p.backlog = nil
		c.wake(p)
		if p.leaving {
			c.step(p, sealedview.Leave{})
		}
		for _, e := range backlog {
			c.executeOn(p, e)
		}
	case e.kind == tick:
		if e.at == p.tickAt { // otherwise an earlier tick replaced this one
			c.ticked(p)
		}
	case e.kind == deliver:
		c.delivered(p, c.procs.all[e.from], e.payload)
	case e.kind == respond:
		c.step(p, e.payload.(*operation).event)
	case e.kind == watch:
		if seen, ok := c.store.notification(p); ok {
			c.step(p, seen)
		}
	case e.kind == releaseIdentity:
		if v := e.payload.(*sealedview.View); p.host.view == v {
			c.release(p, int(e.from))
		}
	case e.kind == announce:
		c.store.announce(p)
	case e.kind == find:
		c.found(p, e.payload.([]string))
	}
}

// delivered handles a payload that has arrived at p.
func (c *cluster) delivered(p, from *process, payload any) {
	switch m := payload.(type) {
	case ending:
		c.found(p, []string{from.self.ID})
	case pull:
		c.pulled(p, from, m)
	case sealedview.Message:
		c.trace.add(note{what: noteHear, proc: p.id, from: from.id, message: m})
		if r, ok := m.(sealedview.Renew); ok {
			c.trace.digest ^= r.Seq
		}
		c.step(p, sealedview.Received{From: &from.self, Message: m})
		c.checker.promised(p, from)
	}
}

// step delivers an event to a node and performs the effects.
func (c *cluster) step(p *process, e sealedview.Event) {
	local := p.clock.local(c.now)
	effects := p.node.Step(local, e)
	c.steps++
	var installed *sealedview.View
	evicted := false
	for _, effect := range effects {
		switch effect := effect.(type) {
		case sealedview.Send:
			if to := c.procs.byID[effect.To.ID]; to != nil {
				c.net.send(p, to, effect.Message)
			} else {
				c.checker.fail("%s sent a message to unknown member %q", p.self.ID, effect.To.ID)
			}
		case sealedview.ReadStore:
			c.store.submit(&operation{proc: p, sent: local})
		case sealedview.WriteStore:
			c.trace.add(note{what: noteWrite, proc: p.id, view: effect.View})
			c.store.submit(&operation{proc: p, sent: local, write: effect.View, version: effect.Version})
		case sealedview.CheckExit:
			c.checkExits(p, effect.Members)
		case sealedview.Installed:
			installed = effect.View
			c.trace.add(note{what: noteInstall, proc: p.id, view: effect.View})
			c.checker.installed(p, effect.View)
		case sealedview.Evicted:
			c.trace.add(note{what: noteEvicted, proc: p.id, view: effect.View})
			p.host.discardActivations()
			evicted = true
		case sealedview.Warn:
			c.trace.add(note{what: noteWarn, proc: p.id, text: effect.Text})
		case sealedview.Violated:
			c.checker.fail("%s: %s", p.self.ID, effect.Text)
		}
	}
	if evicted {
		c.end(p)
		return
	}
	c.checker.stepped(p, local)
	if installed != nil {
		c.applyView(p, installed)
	}
	c.activate(p, local)
	if at := max(c.now+1, p.clock.real(p.node.Next())); p.tickAt < 0 || at < p.tickAt {
		p.tickAt = at
		c.push(event{at: at, kind: tick, proc: p.id})
	}
}

// ticked delivers a tick if one is due. The deadline may have moved since the tick was
// scheduled.
func (c *cluster) ticked(p *process) {
	p.tickAt = -1
	if at := p.clock.real(p.node.Next()); at > c.now {
		p.tickAt = at
		c.push(event{at: at, kind: tick, proc: p.id})
		return
	}
	c.step(p, sealedview.Tick{})
}

// wake restarts a suspended process's clock and reports the suspension to its node.
func (c *cluster) wake(p *process) {
	if p.asleep == 0 {
		return
	}
	slept := p.clock.local(c.now) - p.clock.local(p.asleep)
	p.clock.offset -= slept
	p.asleep, p.until = 0, never // a surviving lease counts as regained, so it is rechecked
	if c.plan.lie != HiddenSleep {
		c.step(p, sealedview.ClockStopped{For: slept})
	}
}

// stop terminates a process.
func (c *cluster) stop(p *process, why string) {
	c.trace.add(note{what: noteStop, proc: p.id, text: why})
	p.dead = true
	p.backlog = nil
	p.host.discardActivations()
	c.procs.running[p.machine] = nil
	c.store.forget(p)
}

// end stops a process that has left or been removed, and schedules its restart. A removed
// process rejoins quickly and reports its previous incarnation.
func (c *cluster) end(p *process) {
	if p.leaving {
		c.stop(p, "left")
		c.push(event{at: c.now + c.within(3*time.Second), kind: start, from: int32(p.machine)})
		return
	}
	c.stop(p, "evicted")
	c.push(event{at: c.now + c.within(100*time.Millisecond), kind: start, from: int32(p.machine), payload: p.node.Past()})
}
