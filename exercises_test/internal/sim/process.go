package sim

import (
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// Process is a simulated process that can be paused and killed.
type Process struct {
	Name string

	sim    *Sim
	paused bool
	killed bool
	missed []func() // events that were due while it was paused
}

// Process starts a process. Processes with the same name share their links, so at most
// one of them should be alive at a time.
func (s *Sim) Process(name string) *Process { return &Process{Name: name, sim: s} }

// Running reports whether p is neither paused nor killed.
func (p *Process) Running() bool { return !p.paused && !p.killed }

// Killed reports whether p has been killed.
func (p *Process) Killed() bool { return p.killed }

// After calls f on p after d. If p is paused at that time, f runs when p resumes.
func (p *Process) After(d time.Duration, f func()) {
	p.sim.push(time.Now().Add(d), func() { p.run(f) })
}

// Send sends a message from p, calling f on the receiver if and when it arrives. A
// message from p to itself arrives immediately and is never lost.
func (p *Process) Send(to *Process, f func()) { p.SendLabeled(to, Label{Text: "heartbeat"}, f) }

// Label describes a message in the trace. A message without an identity is background traffic.
type Label struct{ Identity, Text string }

// SendLabeled is like [Process.Send], but describes the message in the trace.
func (p *Process) SendLabeled(to *Process, m Label, f func()) {
	if p == to {
		p.After(0, f)
		return
	}
	c, sent := p.sim.linkState(p.Name, to.Name), time.Now()
	draw := func(lost bool) {
		if p.sim.Draw != nil {
			p.sim.Draw(trace.Event{
				Kind: trace.Message, Lane: p.Name, To: to.Name, Identity: m.Identity, Text: m.Text, Routine: m.Identity == "",
				Took: time.Since(sent), Lost: lost,
			})
		}
	}
	switch {
	case p.killed:
	case c.cut:
		draw(true)
	default:
		p.sim.push(c.arrival(), func() {
			if c.cut || to.killed {
				draw(true)
				return
			}
			to.run(func() { draw(false); f() })
		})
	}
}

// Pause defers all of p's events until it is resumed.
func (p *Process) Pause() { p.paused = true }

// Resume resumes p, which then processes the events it missed.
func (p *Process) Resume() {
	p.paused = false
	missed := p.missed
	p.missed = nil
	for _, f := range missed {
		p.After(0, f)
	}
}

// Kill stops p permanently.
func (p *Process) Kill() { p.killed = true }

func (p *Process) run(f func()) {
	switch {
	case p.killed:
	case p.paused:
		p.missed = append(p.missed, f)
	default:
		f()
	}
}
