package dashboard

import "time"

// compare adds events for whatever has changed since a node's previous report.
func (c *composer) compare(l *polledNode, s pollResult, now time.Time) {
	before := l.before
	l.before = s
	if before.reply == nil || s.reply == nil {
		return
	}
	name := c.name(l.link.address)
	emit := func(weight, format string, args ...any) {
		e := event{At: now, Weight: weight, Member: l.link.address, Epoch: s.reply.GetEpoch()}
		c.timeline.add(e, "%s "+format, append([]any{name}, args...)...)
	}
	switch yes := l.link.isLocal() || s.responding(now); {
	case !yes && l.silent.IsZero():
		l.silent = s.answered
		if _, in := c.view.At(l.link.address); in || s.reply.GetMember() != "" {
			emit(bad, "is not responding")
		}
	case yes && !l.silent.IsZero():
		emit(good, "is responding again after %.1f s", s.answered.Sub(l.silent).Seconds())
		l.silent = time.Time{}
	}
	if s.reply.GetSystem() != before.reply.GetSystem() {
		emit(plain, "restarted")
		l.lapsed = false
		return
	}
	compareStats(l, before, s, emit)
}

// compareStats adds events for the counters that changed between two reports from the
// same process.
func compareStats(l *polledNode, before, s pollResult, emit func(weight, format string, args ...any)) {
	was, is := before.reply, s.reply
	if is.GetViolations() > was.GetViolations() {
		emit(worst, "detected an invariant violation; see its log")
	}
	switch {
	case is.GetEvictions() > was.GetEvictions():
		l.lapsed = false
		emit(bad, "discovered that it was removed; it is dropping its activations and rejoining")
	case is.GetLapses() > was.GetLapses():
		l.lapsed = true
		emit(bad, "lost its lease, which delayed messages to its actors")
	}
	if l.lapsed && is.GetLeased() {
		l.lapsed = false
		emit(good, "regained its lease")
	}
	switch out := is.GetStoreOut() > 0; {
	case out && was.GetStoreOut() == 0:
		emit(bad, "cannot reach the view store")
	case !out && was.GetStoreOut() > 0:
		emit(good, "can reach the view store again")
	}
	switch out, wasOut := is.GetStateOut() >= int64(outageThreshold), was.GetStateOut() >= int64(outageThreshold); {
	case out && !wasOut:
		emit(bad, "is getting errors from the state store")
	case !out && wasOut:
		emit(good, "is no longer getting errors from the state store")
	}
}
