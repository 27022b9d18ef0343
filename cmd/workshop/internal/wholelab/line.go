package wholelab

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/internal/wholewire"
)

// JudgePart returns the line for the record of a part's scene.
//
// A crash, an exit or a hang always fails. Any other result counts unless the machine held a process up and that can
// explain it, because a delay can cause harm as well as hide it. The summary of an unjudged line gives the reason.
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

	found := measure(part, r)
	if stuck := stuckCall(part, r.Events); stuck.Member != "" && (found.Outcome == labproc.Failed || r.Trouble != "") {
		detail := fmt.Sprintf("On %s, a call of %s never returned from %s.", stuck.Member, stuck.Function, stuck.Text)
		return labproc.Line{Outcome: labproc.Failed, Summary: "a member hung", Detail: detail, Place: stuck.Text}
	}
	if r.Trouble != "" {
		return notJudged(cmp.Or(r.Brief, "the scene was cut short"), r.Trouble)
	}
	return found.judge(r.Events)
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

// measure returns the harm that the part is there to prevent, or else any other harm, or else a line that passes.
func measure(part Part, r Record) finding {
	found := measures[part](r)
	failed, reason := failedCalls(r)
	switch {
	case found.Outcome == labproc.Failed:
		found.Detail = cmp.Or(found.Detail, reason)
	case failed > 0:
		found = failure("%d of %d calls failed", failed, len(r.Events.Of(wholewire.Calling).Required())).certainIf(r.callsHadTime())
		found.Detail = reason
	case part == Wallet: // only the money counts, because a pause in the middle of a message exceeds MaxStep
	default:
		if unsafe, ok := findUnsafe(r.Events); ok {
			return unsafe
		}
	}
	return found
}

// findUnsafe looks for the two kinds of harm that the parts prevent together.
func findUnsafe(events Events) (found finding, ok bool) {
	if repeatedMessages(events) > 0 {
		return failure("a message was handled twice").certainIf(true), true
	}
	if stale := staleAnswers(events); len(stale) > 0 {
		return failure("%s was active twice", stale[0].ID), true
	}
	return finding{}, false
}

func failure(format string, args ...any) finding {
	return finding{Outcome: labproc.Failed, Summary: fmt.Sprintf(format, args...)}
}

func success(format string, args ...any) finding {
	return finding{Outcome: labproc.Passed, Summary: fmt.Sprintf(format, args...)}
}

// failedCalls counts the required calls that haven't succeeded, and describes one of them.
func failedCalls(r Record) (failed int, reason string) {
	failed = len(r.Events.Of(wholewire.Calling).Required()) - len(r.Events.Successes())
	for _, e := range r.Events.Of(wholewire.Called).Required() {
		// Wiring reports only its last refusal, as text. That says nothing if the lab gave up during the attempt.
		wasInterrupted := strings.Contains(e.Error, context.Canceled.Error())
		saysMore := reason == "" || e.ID != wholewire.Ghost && !wasInterrupted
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
