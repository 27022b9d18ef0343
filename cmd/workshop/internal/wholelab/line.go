package wholelab

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A correct member keeps its lease and its place in the view, and meets every margin of a scene, unless one of its heartbeats is late or
// it loses tolerableStall within stallWindow.
const (
	tolerableStall = 500 * time.Millisecond
	stallWindow    = 3 * time.Second
)

// JudgePart returns the line for the record of a part's scene.
//
// A crash, an exit or a hang always fails. Any other result counts only if the machine held no process up in the whole scene,
// because a delay can cause harm as well as hide it.
func JudgePart(part Part, r Record) labproc.Line {
	if unstarted := r.Events.Of(wholewire.Unstarted).Last(); unstarted.Error != "" {
		detail := fmt.Sprintf("Its error was %#q.", unstarted.Error)
		return labproc.Line{Outcome: labproc.Failed, Summary: "a member could not start", Detail: detail}
	}
	if r.Crash != "" {
		return labproc.Line{Outcome: labproc.Failed, Summary: "a member crashed", Detail: r.Crash, Place: r.Place}
	}
	if r.exitedInLearnersCode() {
		return labproc.Line{Outcome: labproc.Failed, Summary: "a member exited", Detail: r.Trouble}
	}

	line := measure(part, r)
	if stuck := stuckCall(part, r.Events); stuck.Member != "" && (line.Outcome == labproc.Failed || r.Trouble != "") {
		detail := fmt.Sprintf("On %s, a call of %s never returned from %s.", stuck.Member, stuck.Function, stuck.Text)
		return labproc.Line{Outcome: labproc.Failed, Summary: "a member hung", Detail: detail, Place: stuck.Text}
	}
	if r.Trouble != "" {
		return labproc.NotJudged(r.Trouble)
	}
	if member := heldUp(r.Events); member != "" {
		return tooSlow(member).Line
	}
	return line
}

// stuckCall returns the best report of a hang, or the zero event. Lookup may be waiting for another part, so it comes last.
func stuckCall(part Part, events Events) wholewire.Event {
	in := func(p Part) Events {
		return events.Of(wholewire.Stuck).Where(func(e wholewire.Event) bool { return p.Contains(e.Text) })
	}
	for _, p := range []Part{part, Kinds, Placement, Lease, Failover, Eviction, Wiring, Lookup} {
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

// measure returns the harm that the part is there to prevent, or else any other harm, or else a line that passes.
func measure(part Part, r Record) labproc.Line {
	line := measures[part](r)
	failed, reason := failedCalls(r)
	switch {
	case line.Outcome == labproc.Failed:
		line.Detail = cmp.Or(line.Detail, reason)
	case failed > 0:
		line = failure("%d of %d calls failed", failed, len(r.Events.Of(wholewire.Calling).Required()))
		line.Detail = reason
	case len(staleAnswers(r.Events)) > 0:
		line = failure("%s was active twice", staleAnswers(r.Events)[0].ID)
	case repeatedMessages(r.Events) > 0:
		line = failure("a message was handled twice")
	}
	return line
}

func failure(format string, args ...any) labproc.Line {
	return labproc.Line{Outcome: labproc.Failed, Summary: fmt.Sprintf(format, args...)}
}

func success(format string, args ...any) labproc.Line {
	return labproc.Line{Outcome: labproc.Passed, Summary: fmt.Sprintf(format, args...)}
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

// repeatedMessages counts the messages that have been handled more than once.
func repeatedMessages(events Events) (repeated int) {
	times := map[string]int{}
	for _, e := range events.Of(wholewire.Answered) {
		times[e.Text]++
		if times[e.Text] == 2 {
			repeated++
		}
	}
	return repeated
}
