package sim

import "time"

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
func (p *Process) Send(to *Process, f func()) {
	if p == to {
		p.After(0, f)
		return
	}
	c := p.sim.linkState(p.Name, to.Name)
	if c.cut || p.killed {
		return
	}
	p.sim.push(c.arrival(), func() {
		if !c.cut {
			to.run(f)
		}
	})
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
