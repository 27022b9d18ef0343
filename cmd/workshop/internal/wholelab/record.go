package wholelab

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A PhaseName identifies a [Phase].
type PhaseName string

// The scenes of Whole cluster. Each is one phase of a single run, and one line of its result.
const (
	Start   PhaseName = "start"
	Kill    PhaseName = "kill"
	Restart PhaseName = "restart"
	Pause   PhaseName = "pause"
)

// Scenes lists the scenes in the order in which one cluster plays them.
var Scenes = []PhaseName{Start, Kill, Restart, Pause}

// A Record is all that is known about a run.
type Record struct {
	Phases []Phase // never empty; the last is the current one
	Events Events

	Addresses   map[string]string // of the members, by name
	ViewChanges int               // the joins and removals that the script of a part's scene has caused
	Audits      []wallet.Result   // of the scenarios in the scene of Wallet

	Crash   string // a sentence on how the learner's code ended a process, or ""
	Place   string // the file and line of that crash
	Trouble string // a sentence on anything else that cut the current phase short, or ""
	Brief   string // that trouble in a few words, for a line of the parts lab
	Exited  bool   // the trouble is that a process has exited by itself, without a panic
}

// A Phase is a period of a run, which lasts until the next one begins.
type Phase struct {
	Name   PhaseName
	Target string // the member that was killed, restarted or paused
	Began  time.Time
	First  int // the index of its first event
}

// Current returns the latest phase and its events.
func (r Record) Current() (Phase, Events) {
	phase := r.Phases[len(r.Phases)-1]
	return phase, r.Events[phase.First:]
}

// exitedInLearnersCode reports whether the learner's code has ended a process, as by os.Exit. The lab's own code reports its exits.
func (r Record) exitedInLearnersCode() bool {
	return r.Exited && len(r.Events.Of(wholewire.Aborted)) == 0
}

// during returns the first phase with the given name and its events, which are nil if it wasn't played.
func (r Record) during(name PhaseName) (Phase, Events) {
	i := slices.IndexFunc(r.Phases, func(p Phase) bool { return p.Name == name })
	switch {
	case i < 0:
		return Phase{}, nil
	case i == len(r.Phases)-1:
		return r.Current()
	}
	return r.Phases[i], r.Events[r.Phases[i].First:r.Phases[i+1].First]
}

// Events are in the order in which they reached the lab. Only those of one member are sure to have happened in that order.
type Events []wholewire.Event

// Where returns the events for which keep is true.
func (es Events) Where(keep func(wholewire.Event) bool) Events {
	return slices.DeleteFunc(slices.Clone(es), func(e wholewire.Event) bool { return !keep(e) })
}

// Of returns the events of one kind.
func (es Events) Of(kind wholewire.Kind) Events {
	return es.Where(func(e wholewire.Event) bool { return e.Kind == kind })
}

// On returns the events of one member.
func (es Events) On(member string) Events {
	return es.Where(func(e wholewire.Event) bool { return e.Member == member })
}

// About returns the events of one identity.
func (es Events) About(id string) Events {
	return es.Where(func(e wholewire.Event) bool { return e.ID == id })
}

// Required returns the events that don't belong to an optional call.
func (es Events) Required() Events {
	return es.Where(func(e wholewire.Event) bool { return !e.Optional })
}

// Successes returns the ends of the required calls that have succeeded.
func (es Events) Successes() Events {
	return es.Of(wholewire.Called).Required().Where(func(e wholewire.Event) bool { return e.Error == "" })
}

// After returns the events that happened after t.
func (es Events) After(t time.Time) Events {
	return es.Where(func(e wholewire.Event) bool { return e.At.After(t) })
}

func (es Events) until(t time.Time) Events {
	return es.Where(func(e wholewire.Event) bool { return !e.At.After(t) })
}

// FirstAnswers returns the first answer of each activation.
func (es Events) FirstAnswers() Events {
	return es.Of(wholewire.Answered).Where(func(e wholewire.Event) bool { return e.Count == 1 })
}

// answersOf returns the answers of one activation.
func (es Events) answersOf(activation uint64) Events {
	return es.Of(wholewire.Answered).Where(func(e wholewire.Event) bool { return e.Activation == activation })
}

// traced returns the steps of one function of a part.
func (es Events) traced(function string) Events {
	return es.Of(wholewire.Traced).Where(func(e wholewire.Event) bool { return e.Function == function })
}

// Last returns the event that arrived last, or the zero event.
func (es Events) Last() wholewire.Event {
	if len(es) == 0 {
		return wholewire.Event{}
	}
	return es[len(es)-1]
}

// lost returns the total length of the stalls that touch a period.
func (es Events) lost(from, to time.Time) (total time.Duration) {
	for _, stall := range es.Of(wholewire.Stalled).After(from) {
		if stall.At.Add(-stall.Length).Before(to) {
			total += stall.Length
		}
	}
	return total
}
