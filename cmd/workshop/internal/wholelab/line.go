package wholelab

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/internal/wholewire"
)

// A Color is the verdict on a part's scene.
type Color string

// The colors, in the words that the learner sees. Only Green passes.
const (
	Green Color = "ok"
	Red   Color = "FAIL"
	Gray  Color = "?" // not judged
)

// A Line is the result of a part's scene.
type Line struct {
	Color  Color
	Text   string // what a user of the cluster saw, in at most 50 columns
	Detail string // sentences with further evidence, or ""
	Place  string // the file and line of a crash or a hang, or ""
}

// A correct member keeps its lease and its place in the view, and meets every margin of a scene, unless one of its heartbeats is late or
// it loses tolerableStall within stallWindow.
const (
	tolerableStall = 500 * time.Millisecond
	stallWindow    = 3 * time.Second
)

// JudgePart returns the line for the record of a part's scene.
//
// A crash, an exit or a hang is always red. Any other result counts only if the machine held no process up in the whole scene,
// because a delay can cause harm as well as hide it.
func JudgePart(part Part, r Record) Line {
	if unstarted := r.Events.Of(wholewire.Unstarted).Last(); unstarted.Error != "" {
		return Line{Color: Red, Text: "a member could not start", Detail: fmt.Sprintf("Its error was %#q.", unstarted.Error)}
	}
	if r.Crash != "" {
		return Line{Color: Red, Text: "a member crashed", Detail: r.Crash, Place: r.Place}
	}
	if r.Exited && len(r.Events.Of(wholewire.Aborted)) == 0 {
		return Line{Color: Red, Text: "a member exited", Detail: r.Trouble}
	}

	line := measure(part, r)
	if stuck := stuckCall(part, r.Events); stuck.Member != "" && (line.Color == Red || r.Trouble != "") {
		detail := fmt.Sprintf("On %s, a call of %s never returned from %s.", stuck.Member, stuck.Function, stuck.Text)
		return Line{Color: Red, Text: "a member hung", Detail: detail, Place: stuck.Text}
	}
	if r.Trouble != "" {
		return Line{Color: Gray, Text: "not judged", Detail: r.Trouble}
	}
	if member := heldUp(r.Events); member != "" {
		return Line{Color: Gray, Text: "not judged", Detail: tooSlow(member).Why}
	}
	return line
}

// stuckCall returns the best report of a hang, or the zero event. Lookup may be waiting for another part, so it comes last.
func stuckCall(part Part, events Events) wholewire.Event {
	in := func(p Part) Events {
		return events.Of(wholewire.Stuck).Where(func(e wholewire.Event) bool { return p.Contains(e.Text) })
	}
	for _, p := range []Part{part, Kinds, Placement, Lease, Failover, Eviction, Lookup} {
		if found := in(p); len(found) > 0 {
			return found[0]
		}
	}
	return wholewire.Event{}
}

// Contains reports whether a place is in p's exercise.
func (p Part) Contains(place string) bool { return strings.Contains(place, "_"+string(p)+"/") }

// heldUp returns a process that the machine has held up, or "".
func heldUp(events Events) string {
	for _, e := range events {
		lostTooMuch := e.Kind == wholewire.Stalled && events.On(e.Member).lost(e.At.Add(-stallWindow), e.At) >= tolerableStall
		if lostTooMuch || e.Kind == wholewire.Late {
			return e.Member
		}
	}
	return ""
}

// measure returns the harm that the part is there to prevent, or else any other harm, or else a green line.
func measure(part Part, r Record) Line {
	line := measures[part](r)
	failed, reason := failedCalls(r)
	switch {
	case line.Color == Red:
		line.Detail = cmp.Or(line.Detail, reason)
	case failed > 0:
		line = red("%d of %d calls failed", failed, len(r.Events.Of(wholewire.Calling).Required()))
		line.Detail = reason
	case len(staleAnswers(r.Events)) > 0:
		line = red("%s was active twice", staleAnswers(r.Events)[0].ID)
	case isRepeated(r.Events):
		line = red("a message was handled twice")
	}
	return line
}

func red(format string, args ...any) Line {
	return Line{Color: Red, Text: fmt.Sprintf(format, args...)}
}

func green(format string, args ...any) Line {
	return Line{Color: Green, Text: fmt.Sprintf(format, args...)}
}

// failedCalls counts the required calls that haven't succeeded, and describes one of them.
func failedCalls(r Record) (failed int, reason string) {
	failed = len(r.Events.Of(wholewire.Calling).Required()) - len(r.Events.Successes())
	for _, e := range r.Events.Of(wholewire.Called).Required() {
		saysMore := reason == "" || e.ID != wholewire.Ghost
		if e.Error != "" && saysMore {
			reason = fmt.Sprintf("%s's call to %s failed with %#q.", e.Member, e.ID, r.withNames(e.Error))
		}
	}
	return failed, reason
}

// withNames replaces the members' addresses in text with their names.
func (r Record) withNames(text string) string {
	for name, address := range r.Addresses {
		text = strings.ReplaceAll(text, address, name)
	}
	return text
}

// staleAnswers returns the answers that an activation gave after a younger one of the same identity had answered.
func staleAnswers(events Events) Events {
	born := map[uint64]time.Time{}
	firsts := events.FirstAnswers()
	for _, e := range firsts {
		born[e.Activation] = e.At
	}
	return events.Of(wholewire.Answered).Where(func(e wholewire.Event) bool {
		return slices.ContainsFunc(firsts, func(young wholewire.Event) bool {
			return young.ID == e.ID && young.At.After(born[e.Activation]) && young.At.Before(e.At)
		})
	})
}

// isRepeated reports whether any message has been answered twice.
func isRepeated(events Events) bool {
	answers := events.Of(wholewire.Answered)
	messages := map[string]bool{}
	for _, e := range answers {
		messages[e.Text] = true
	}
	return len(messages) < len(answers)
}
