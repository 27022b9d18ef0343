package takeover

import (
	"fmt"
	"slices"
	"time"

	adversary "github.com/protocluster/workshop/chapters/chapter4/14_adversary"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

// Identity is the identity that the members serve.
const Identity = "user/1"

// maxLostShown is how many lost heartbeats in a row the page shows by default. Design 2 counts that many.
const maxLostShown = 3

const overlapText = "serves at the same time as n2"

// A record is what an observer of all three nodes sees in a run.
type record struct {
	now     time.Duration
	entries []entry
	lost    int         // heartbeats in a row
	beats   map[int]int // the entry in which each heartbeat was sent, by number
	answer  [2]int      // the entries of the heartbeat and the ok that n1 last handled before the overlap

	first, second Status // of n1 and n2, in the latest step

	Alongside []Phase       // n1's statuses while n2 was serving
	Overlap   time.Duration // when both first served; 0 if they never did
	Unserved  time.Duration // for how long neither served
}

// An entry is an event on the trace's page, and its row in the report if it has one.
type entry struct {
	event trace.Event
	row   string
}

// A Phase is the status of n1 from a given time.
type Phase struct {
	From   time.Duration
	Status Status
}

// Broken reports whether both members served at once.
func (r *record) Broken() bool { return r.Overlap > 0 }

func (r *record) add(e trace.Event, row string) {
	e.At = r.now
	r.entries = append(r.entries, entry{e, row})
}

func (r *record) note(n adversary.Node, kind trace.Kind, text string) {
	e := trace.Event{Lane: string(n), Kind: kind, Text: text}
	if kind == trace.Start || kind == trace.Stop {
		e.Identity = Identity
	}
	r.add(e, string(n)+" "+text)
}

// noteFaults records the faults that begin or end now.
func (r *record) noteFaults(faults Schedule) {
	for _, n := range []adversary.Node{n1, n2, registry} {
		switch was, is := faults.pauses(n, r.now-step), faults.pauses(n, r.now); {
		case is && !was:
			r.note(n, trace.Fault, "is paused")
		case was && !is:
			r.note(n, trace.Recover, "resumes")
		}
	}
	for _, f := range faults {
		switch {
		case duration(f.From) != r.now:
		case f.Kind == adversary.Partitioned:
			r.noteLink(f, trace.Partition, fmt.Sprintf("is cut off from %s until %vs", f.Peer, f.Until))
		case f.Kind == adversary.Delayed:
			r.noteLink(f, trace.Delay, fmt.Sprintf("sends to %s with a delay of %vs until %vs", f.Peer, f.By, f.Until))
		}
	}
}

func (r *record) noteLink(f adversary.Fault, kind trace.Kind, text string) {
	r.add(trace.Event{Lane: string(f.Node), To: string(f.Peer), Kind: kind, Text: text, Until: duration(f.Until)}, string(f.Node)+" "+text)
}

// noteSent shows when a heartbeat left, because a message is drawn at the time that it is handled.
func (r *record) noteSent(m message) {
	if m.verb == heartbeat {
		r.lost, r.beats[m.number] = 0, len(r.entries)
		r.add(trace.Event{Lane: string(m.from), Text: "sends " + m.String()}, "")
	}
}

func (r *record) noteLost(m message) {
	e, row := story.Message(string(m.from), string(m.to), m.String()), ""
	e.Lost = true
	if m.verb != heartbeat {
		row = fmt.Sprintf("%s sends %v, which is lost", m.from, m)
	} else {
		r.lost++
		e.Routine = r.lost > maxLostShown
	}
	r.add(e, row)
}

func (r *record) noteHandled(m message) {
	e, row := story.Message(string(m.from), string(m.to), m.String()), ""
	if e.Took = r.now - m.sent; m.verb == okay && !r.Broken() {
		r.answer = [2]int{r.beats[m.number], len(r.entries)}
	}
	if e.Took > latency || m.verb == stop {
		row = fmt.Sprintf("%s handles %v, sent at %v", m.to, m, m.sent)
	}
	r.add(e, row)
}

// observe records the statuses of n1 and n2 at the end of a step.
func (r *record) observe(first, second Status) {
	if second == serving {
		r.noteChange(n1, r.first, first)
		r.noteChange(n2, r.second, second)
	} else { // a stop must precede a start, or the page would draw an overlap
		r.noteChange(n2, r.second, second)
		r.noteChange(n1, r.first, first)
	}
	changed := first != r.first || second != r.second
	r.first, r.second = first, second
	if changed && second == serving {
		r.Alongside = append(r.Alongside, Phase{r.now, first})
	}
	switch {
	case first != serving && second != serving:
		r.Unserved += step
	case first == second && !r.Broken():
		r.Overlap = r.now
		r.note(n1, "", overlapText)
	}
}

func (r *record) noteChange(n adversary.Node, was, is Status) {
	switch {
	case was == is:
	case is == serving:
		r.note(n, trace.Start, "serves "+Identity)
	case was == serving:
		r.note(n, trace.Stop, "stops serving: "+string(is))
	case was == suspended:
		r.note(n, "", "does not serve: "+string(is))
	}
}

// decisive returns the index of the entry at which the page opens: the overlap, or else the takeover, or else the first fault.
func (r *record) decisive() int {
	for _, match := range []func(trace.Event) bool{
		func(e trace.Event) bool { return e.Text == overlapText },
		func(e trace.Event) bool { return e.Kind == trace.Start && e.Lane == string(n2) },
		func(e trace.Event) bool {
			return e.Kind == trace.Fault || e.Kind == trace.Partition || e.Kind == trace.Delay
		},
	} {
		if i := slices.IndexFunc(r.entries, func(e entry) bool { return match(e.event) }); i >= 0 {
			return i
		}
	}
	return -1
}

// key returns the name of entry i if it is a cause of the overlap: a pause of n1, or an ok that came late.
func (r *record) key(i int) string {
	e, sent, handled := r.entries[i].event, r.entries[r.answer[0]].event, r.entries[r.answer[1]].event
	late := handled.At-sent.At > 2*latency
	switch {
	case e.At > r.Overlap:
	case e.Kind == trace.Fault && e.Lane == string(n1):
		return "Pause"
	case late && i == r.answer[0]:
		return "Heartbeat"
	case late && i == r.answer[1]:
		return "Late answer"
	}
	return ""
}

// Tell replays the run in s, which must be in a bubble.
func (r *record) Tell(s *story.Story) { r.TellUntil(s, Length) }

// TellUntil is like Tell, but omits what happened after end.
func (r *record) TellUntil(s *story.Story, end time.Duration) {
	s.Lanes(string(n1), string(registry), string(n2)) // so that no message or partition crosses a lane
	began, decisive := time.Now(), r.decisive()
	for i, e := range r.entries {
		e.event.Cause, e.event.Key = i == decisive, r.key(i)
		if e.event.At > end {
			return
		}
		story.Advance(e.event.At - time.Since(began))
		if e.row == "" {
			s.Draw(e.event)
		} else {
			s.NoteAs(e.event, "", "%s", e.row)
		}
	}
}
