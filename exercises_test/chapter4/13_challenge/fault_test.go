package challenge_test

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// inForce is a fault that has begun.
type inForce struct {
	fault

	member string   // "" for everyone
	other  string   // the other end of a partition; "" for all
	held   []func() // the arrivals of the requests that it holds
}

// inject begins a fault and schedules its end.
func (w *world) inject(f fault) {
	i := (w.lastServer[0] + max(f.victim, 0)) % len(members)
	if p := w.processes[i]; f.cue != noCue && p != nil {
		p.awaited = append(p.awaited, f)
		return
	}
	f.at, f.cue = w.now, noCue
	a := &inForce{fault: f, member: members[i]}
	w.struck = append(w.struck, &a.fault)
	if f.victim == everyone {
		a.member = ""
	}
	if f.peer > 0 {
		a.other = []string{members[(i+1)%len(members)], members[(i+2)%len(members)], register}[f.peer-1]
	}
	if f.hazard != partition && f.hazard != storm && w.suffers(a.member, crash, restart, pause) {
		return
	}
	began, _ := a.wording()
	kind := trace.Fault
	if f.hazard == crash || f.hazard == restart {
		kind = trace.Kill
	}
	w.faults, w.disturbed = append(w.faults, a), max(w.disturbed, w.now)
	w.note(kind, a.lane(), "%s", began)
	switch p := w.processes[i]; {
	case w.plan.level == drift && f.victim == 0 && (f.hazard == partition || f.hazard == pause):
		w.skew(i)
	case kind == trace.Kill:
		w.processes[i] = nil
	case f.stopsClock:
		p.setRate(0)
	}
	w.at(w.now+f.lasts, func() { w.lift(a) })
	for _, b := range w.faults {
		if b.holds && f.hazard == partition {
			w.at(w.now, func() { w.lift(b) })
		}
	}
}

// lift ends a fault, unless it has ended.
func (w *world) lift(a *inForce) {
	n := slices.Index(w.faults, a)
	if n < 0 {
		return
	}
	w.faults, w.disturbed, a.lasts = slices.Delete(w.faults, n, n+1), max(w.disturbed, w.now), w.now-a.at
	_, ended := a.wording()
	w.note(trace.Recover, a.lane(), "%s", ended)
	switch i := slices.Index(members, a.member); {
	case a.hazard == restart:
		w.boot(i)
	case a.hazard == pause && w.processes[i] != nil:
		w.processes[i].resume()
	}
	for _, arrive := range a.held {
		w.at(w.now, arrive)
	}
}

// lane returns the lane of the trace that shows the fault.
func (a *inForce) lane() string {
	if a.holds {
		return register
	}
	return a.member
}

// prompt begins the faults that are waiting for a member to give the cue.
func (w *world) prompt(p *process, c cue) {
	if p == nil {
		return
	}
	p.awaited = slices.DeleteFunc(p.awaited, func(f fault) bool {
		delay := time.Microsecond
		if f.cue == settles {
			f.cue, delay = receives, delay+2*w.plan.latency
		}
		if f.cue != c {
			return false
		}
		f.cue = noCue
		w.at(w.now+delay, func() { w.inject(f) })
		return true
	})
}

// skew gives one member the slowest clock and the others the fastest, which is the worst case for a lease.
func (w *world) skew(slow int) {
	for i, p := range w.processes {
		rate := time.Duration(fastest)
		if i == slow {
			rate = slowest
		}
		if p != nil && p.rate != rate {
			p.setRate(rate)
			w.note("", p.Self(), "clock rate %.2f", float64(rate)/1000)
		}
	}
}

// wording returns the notes for the start and the end of a fault.
func (a *inForce) wording() (began, ended string) {
	other := a.other
	if other == "" {
		other = "the others"
	}
	switch {
	case a.hazard == pause:
		return "paused", "resumes"
	case a.holds:
		return "requests are delayed, except from " + a.member, "the delayed requests arrive"
	case a.hazard == storm:
		return "messages get lost, delayed and duplicated", "the network is reliable again"
	case a.hazard != partition:
		return "killed", "restarts"
	case !a.deaf:
		return "cut off: can't send to " + other, "reconnected to " + other
	case !a.mute:
		return "cut off: can't hear " + other, "reconnected to " + other
	}
	return "cut off from " + other, "reconnected to " + other
}

// suffers reports whether a member is the victim of one of the hazards now.
func (w *world) suffers(member string, hazards ...hazard) bool {
	for _, f := range w.faults {
		if f.member == member && slices.Contains(hazards, f.hazard) {
			return true
		}
	}
	return false
}

// stable returns whether the cluster is stable as the README defines it, and its one faulty member, if any.
func (w *world) stable() (faulty string, ok bool) {
	for _, f := range w.faults {
		partial := f.hazard == partition && (f.other != "" || !f.deaf || !f.mute)
		if f.hazard == storm || partial || faulty != "" && faulty != f.member {
			return "", false
		}
		faulty = f.member
	}
	return faulty, true
}
