package wholelab

import (
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A correct member keeps its lease and its place in the view, and meets every margin of a scene, unless one of its heartbeats is late or
// it loses tolerableStall within stallWindow. It has recovered from either after another stallWindow.
const (
	tolerableStall = 500 * time.Millisecond
	stallWindow    = 3 * time.Second
)

// gateWait is how long the gate of a member that is made of parts waits after a new view.
const gateWait = 6 * time.Second

// A finding is the line that a scene has measured.
type finding struct {
	labproc.Line

	isCertain bool // no delay can explain it, so it counts even if the machine has held a process up
}

func (f finding) certainIf(condition bool) finding {
	f.isCertain = condition
	return f
}

// judge returns f's line, unless a delay among the events can explain it.
func (f finding) judge(events Events) labproc.Line {
	delay := events.delays().Last()
	if f.isCertain || delay.Member == "" {
		return f.Line
	}

	reason := "a heartbeat of " + delay.Member + " was late"
	if delay.Kind == wholewire.Stalled {
		reason = fmt.Sprintf("the machine held %s up for %.1f s", delay.Member, events.lostBefore(delay).Seconds())
		if delay.Member == Director {
			reason = "the machine held the lab up"
		}
	}
	return notJudged(reason, fmt.Sprintf("A delay can cause or hide harm, so it may explain the result %q.", f.Summary))
}

// notJudged returns an unjudged line whose summary has the reason, which must fit in 38 columns.
func notJudged(reason, detail string) labproc.Line {
	line := labproc.NotJudged(detail)
	line.Summary += ": " + reason
	return line
}

// delays returns the late heartbeats, and the stalls with which a process has lost too much time.
func (es Events) delays() Events {
	stalls := es.Of(wholewire.Stalled)
	return es.Where(func(e wholewire.Event) bool {
		return e.Kind == wholewire.Late || e.Kind == wholewire.Stalled && stalls.lostBefore(e) >= tolerableStall
	})
}

// lostBefore returns the time that a process has lost in the stallWindow that ends with the given stall.
func (es Events) lostBefore(stall wholewire.Event) time.Duration {
	return es.On(stall.Member).lost(stall.At.Add(-stallWindow), stall.At)
}

// hasScriptedViews reports whether the view has changed only when the script said so. The registry also drops a member that is too slow.
func (r Record) hasScriptedViews() bool {
	return !slices.ContainsFunc(r.Events, func(e wholewire.Event) bool { return e.Epoch > r.ViewChanges })
}

// wasCalmSince reports whether there has been no delay since t, and none before t has changed the view.
func (r Record) wasCalmSince(t time.Time) bool {
	return r.hasScriptedViews() && len(r.Events.delays().After(t)) == 0
}

// IsDelayed reports whether a delay can explain why a call of a correct member is still waiting at t.
func (r Record) IsDelayed(t time.Time) bool {
	const retryTime = 2 * time.Second // a pause of Wiring, and a slow start

	beganEarlier := func(e wholewire.Event) bool { return e.At.Add(-max(e.Length, tolerableStall)).Before(t) } // it is reported afterward
	delays := r.Events.delays().Where(beganEarlier)
	gateMayBeClosed := len(r.Events.Of(wholewire.Viewed).After(t.Add(-gateWait-retryTime))) > 0
	return len(delays.After(t.Add(-stallWindow))) > 0 || len(delays) > 0 && gateMayBeClosed
}

// callsHadTime reports whether some required call would have failed without any delay. A correct member waits until the lab gives up.
func (r Record) callsHadTime() bool {
	gaveUp := r.Events.Of(wholewire.GaveUp)
	for _, e := range r.Events.Of(wholewire.Called).Required() {
		// An unknown outcome doesn't count, because a stall can break a connection.
		failedByItself := e.Error != "" && !e.Unknown && len(gaveUp.On(e.Member).until(e.At)) == 0
		if failedByItself {
			return r.hasScriptedViews() // a kind is unknown while its only host is missing
		}
	}
	return len(gaveUp) > 0 && r.hasScriptedViews() && !r.IsDelayed(gaveUp[0].At)
}
