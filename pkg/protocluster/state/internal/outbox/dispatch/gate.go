package dispatch

import (
	"slices"
	"time"
)

// A Gate is one member's record of the attempts at a method that have a turn. The zero value admits every offer.
type Gate struct {
	roll    RollCall // the last one; its lane is the only one whose offers are admitted
	latest  uint64   // the serial of the latest offer of that lane that has been admitted
	running map[string]began
	started time.Time // see LastStart
	paced   time.Time // when the last attempt would have begun if all had kept their distance
	awaits  bool      // see Await
}

type began struct {
	call Call
	at   time.Time
}

// A Roll is the result of a roll call.
type Roll struct {
	Running   []Attempt
	Latest    uint64    // the serial of the latest offer of the lane that has been admitted
	LastStart time.Time // of any attempt, or zero
	Awaits    bool      // a gate has been told that the method awaits

	// These mean that other attempts may be running, and that other offers may still begin.
	Partial     bool // a member cannot answer, as in release v0.6.0
	Unreachable bool // a member has not answered
}

// An Attempt is a call that is running.
type Attempt struct {
	Call

	For time.Duration
}

// Add adds the result of another gate to r.
func (r *Roll) Add(other Roll) {
	r.Running, r.Awaits = append(r.Running, other.Running...), r.Awaits || other.Awaits
	r.Partial, r.Unreachable = r.Partial || other.Partial, r.Unreachable || other.Unreachable
	r.LastStart = later(r.LastStart, other.LastStart)
	r.Latest = max(r.Latest, other.Latest)
}

// Admit reports whether an attempt may begin for the offer. If so, it counts as running until End is called.
func (g *Gate) Admit(o Offer, now time.Time) bool {
	if !g.isValid(o.Ticket) || !g.keepsPace(o.Interval, now) {
		return false
	}
	if g.running == nil {
		g.running = make(map[string]began)
	}
	g.running[o.ID], g.started = began{o.Call, now}, now
	g.latest = max(g.latest, o.Ticket.Serial)
	return true
}

func (g *Gate) isValid(t Ticket) bool {
	last := g.roll.Ticket
	if t == (Ticket{}) || last == (Ticket{}) {
		return true
	}
	return t.Lane == last.Lane && t.Serial > last.Serial || slices.Contains(g.roll.Except, t)
}

// keepsPace reports whether an attempt may begin now, and if so records that. It prevents a burst when many receivers have been
// held up until the same moment. At a slow rate, a lane has only one offer that has not begun, so a gap of a second is enough.
func (g *Gate) keepsPace(interval time.Duration, now time.Time) bool {
	if interval = min(interval, patience); interval == 0 {
		return true
	}
	due := later(g.paced.Add(interval), now)
	if due.Sub(now) > max(interval/2, 2*catchUp) {
		return false
	}
	g.paced = due
	return true
}

// LastStart returns when the last attempt that g knows of began, or zero.
func (g *Gate) LastStart() time.Time { return g.started }

// NoteStart tells g of an attempt that began elsewhere.
func (g *Gate) NoteStart(at time.Time) { g.started = later(g.started, at) }

// Await records that an attempt has freed its receiver for other calls before ending.
func (g *Gate) Await() { g.awaits = true }

// End records that the attempt at a call has ended.
func (g *Gate) End(id string) { delete(g.running, id) }

// Call answers a roll call. If two lanes overlap while the leader changes, the one that has called last has the gate.
func (g *Gate) Call(r RollCall, now time.Time) Roll {
	if r.Ticket.Lane != g.roll.Ticket.Lane {
		if g.roll.Ticket != (Ticket{}) { // otherwise the member has just joined, and has had offers only from this lane
			g.latest = 0
		}
		g.roll = r
	} else if r.Ticket.Serial > g.roll.Ticket.Serial {
		g.roll = r
	}
	roll := Roll{Latest: g.latest, LastStart: g.started, Awaits: g.awaits}
	for _, b := range g.running {
		roll.Running = append(roll.Running, Attempt{b.call, now.Sub(b.at)})
	}
	return roll
}
