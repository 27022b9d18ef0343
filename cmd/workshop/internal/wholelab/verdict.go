package wholelab

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/internal/wholewire"
)

// The summaries of a verdict that has been judged, in the words that the learner sees.
const (
	Once      = "active once"
	Twice     = "active twice"
	Crashed   = "crashed"
	Exited    = "exited"
	Unwritten = "not written"
)

// A Verdict is the line of a scene, with its evidence. Its detail is a sentence, unless it passes.
type Verdict struct {
	labproc.Line

	// If the summary is Twice, these are the answers of the two activations, while both existed. Neither is empty.
	Old, Young Events
	IsZombie   bool // one of them answered on the paused member, after it had been replaced and before it could know
}

// longestWait bounds the wait of a correct new host, by rule 4 of the lesson.
const longestWait = 15 * time.Second

// Judge returns the verdict on the current phase of r.
//
// An identity is active twice if one activation answers after a younger one has. A late Stop doesn't count, because no
// paused member can be on time. Silence is never held against a member, and neither is an overlap that its stalls explain.
func Judge(r Record) Verdict {
	if len(r.Events.Of(wholewire.Unwritten)) > 0 {
		return verdict(labproc.Unjudged, Unwritten, "Your member isn't written yet. The lab needs one that passes round 4.")
	}
	if r.Crash != "" {
		return verdict(labproc.Failed, Crashed, r.Crash)
	}
	if r.exitedInLearnersCode() {
		return verdict(labproc.Failed, Exited, r.Trouble+" Look for os.Exit or log.Fatal in your code.")
	}
	if v := judgeOverlaps(r); !v.Outcome.Passes() {
		return v
	}
	if r.Trouble != "" {
		return Verdict{Line: labproc.NotJudged(r.Trouble)}
	}
	if phase, _ := r.Current(); phase.Name == Pause {
		return judgeWaking(r)
	}
	return verdict(labproc.Passed, Once, "")
}

// judgeOverlaps compares each activation's last answer in the current phase with the first answers of the younger ones.
func judgeOverlaps(r Record) Verdict {
	_, current := r.Current()
	firsts := r.Events.FirstAnswers()

	v := verdict(labproc.Passed, Once, "")
	for _, old := range firsts {
		last := current.answersOf(old.Activation).Last()
		for _, young := range firsts.After(old.At) {
			if !last.At.After(young.At) {
				continue
			}
			member := delayedMember(r.Events, old, young)
			if member == "" {
				return twice(r, old, young)
			}
			v = tooSlow(member)
		}
	}
	return v
}

// delayedMember returns the member whose stalls explain why two activations overlap, or "". It takes the first answer of each.
func delayedMember(events Events, old, young wholewire.Event) string {
	if couldHaveEndedBy(events, old, young.At) {
		return old.Member
	}
	if couldHaveEndedBy(events, young, old.At) { // it only seems younger, because its first answer was held up
		return young.Member
	}
	return ""
}

// couldHaveEndedBy reports whether the activation that gave an answer could have ended by the deadline, had its process lost no time.
func couldHaveEndedBy(events Events, answer wholewire.Event, deadline time.Time) bool {
	end := events.answersOf(answer.Activation).Last().At
	lost := events.On(answer.Member).lost(deadline.Add(-longestWait), end)
	return end.Sub(deadline) <= lost
}

// twice returns the verdict on two overlapping activations, given their first answers.
func twice(r Record, old, young wholewire.Event) Verdict {
	v := verdict(labproc.Failed, Twice, "")
	v.Old = r.Events.answersOf(old.Activation).After(young.At)
	v.Young = r.Events.answersOf(young.Activation).until(v.Old.Last().At)
	v.Detail = fmt.Sprintf("%s's activation still answered after another had started on %s.", old.Member, young.Member)

	phase, current := r.Current()
	paused := current.On(phase.Target)
	resumed := paused.Of(wholewire.Resumed).Last().At
	reconnected := paused.Of(wholewire.Reconnected).Last().At
	answeredUnaware := len(paused.Of(wholewire.Answered).After(resumed).until(reconnected)) > 0
	if answeredUnaware && (old.Member == phase.Target || young.Member == phase.Target) {
		v.IsZombie = true
		v.Detail = phase.Target + " is a zombie: it was replaced during its pause, and then answered again."
	}
	return v
}

// judgeWaking passes a pause without an overlap only if a zombie would have shown itself.
func judgeWaking(r Record) Verdict {
	phase, current := r.Current()
	own := current.On(phase.Target)
	paused := own.Of(wholewire.Paused).Last().At
	resumed := own.Of(wholewire.Resumed).Last().At
	reconnected := own.Of(wholewire.Reconnected).Last().At

	if host := r.Events.Of(wholewire.Answered).until(paused).Last().Member; host != phase.Target {
		return Verdict{Line: labproc.NotJudged("user/123 left " + phase.Target + " just before the pause.")}
	}
	if own.lost(resumed, reconnected) > reconnected.Sub(resumed)/2 {
		return tooSlow(phase.Target)
	}
	return verdict(labproc.Passed, Once, "")
}

func verdict(outcome labproc.Outcome, summary, detail string) Verdict {
	return Verdict{Outcome: outcome, Summary: summary, Detail: detail}
}

func tooSlow(member string) Verdict {
	return Verdict{Line: labproc.NotJudged("The machine held " + member + " up for too long.")}
}
