package page

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// compare adds events for whatever has changed since a node's previous report.
func (c *snapshotBuilder) compare(l *polledNode, s pollResult, now time.Time) {
	before := l.before
	l.before = s
	if before.Reply == nil || s.Reply == nil {
		return
	}
	name := c.name(l.link.Address)
	emit := func(weight, format string, args ...any) {
		e := event{At: now, Weight: weight, Member: l.link.Address, Epoch: s.Reply.GetEpoch()}
		c.timeline.add(e, "%s "+format, append([]any{name}, args...)...)
	}
	switch yes := l.link.IsLocal() || s.Responding(now); {
	case !yes && l.silent.IsZero():
		l.silent = s.Answered
		if _, in := c.view.At(l.link.Address); in || s.Reply.GetMember() != "" {
			emit(survey.Bad, "is not responding")
		}
	case yes && !l.silent.IsZero():
		emit(survey.Good, "is responding again after %.1f s", s.Answered.Sub(l.silent).Seconds())
		l.silent = time.Time{}
	}
	if s.Reply.GetSystem() != before.Reply.GetSystem() {
		emit(survey.Plain, "restarted")
		l.lapsed = false
		return
	}
	compareStats(l, before, s, emit)
}

// compareStats adds events for the counters that changed between two reports from the
// same process.
func compareStats(l *polledNode, before, s pollResult, emit func(weight, format string, args ...any)) {
	was, is := before.Reply, s.Reply
	if is.GetViolations() > was.GetViolations() {
		emit(survey.Worst, "detected an invariant violation; see its log")
	}
	switch {
	case is.GetEvictions() > was.GetEvictions():
		l.lapsed = false
		emit(survey.Bad, "discovered that it was removed; it is dropping its activations and rejoining")
	case is.GetLapses() > was.GetLapses():
		l.lapsed = true
		emit(survey.Bad, "lost its lease, which delayed messages to its actors")
	}
	if l.lapsed && is.GetLeased() {
		l.lapsed = false
		emit(survey.Good, "regained its lease")
	}
	switch out := is.GetStoreOut() > 0; {
	case out && was.GetStoreOut() == 0:
		emit(survey.Bad, "cannot reach the view store")
	case !out && was.GetStoreOut() > 0:
		emit(survey.Good, "can reach the view store again")
	}
	switch out, wasOut := is.GetStateOut() >= int64(survey.OutageThreshold), was.GetStateOut() >= int64(survey.OutageThreshold); {
	case out && !wasOut:
		emit(survey.Bad, "is getting errors from the state store")
	case !out && wasOut:
		emit(survey.Good, "is no longer getting errors from the state store")
	}
}
