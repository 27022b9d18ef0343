package contract_test

import (
	"fmt"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/poison"
)

// An invariant is one line of the contract.
type invariant struct {
	name  string
	check func(t *trace, require requireFunc)
}

// A requireFunc reports a violation unless ok is set.
type requireFunc func(ok bool, format string, args ...any)

// invariants are in the order of docs/exactly-once.md.
var invariants = [10]invariant{
	{"SavedTogether", savedTogether},
	{"FailureSavesNothing", failureSavesNothing},
	{"OnlySavedIsSeen", onlySavedIsSeen},
	{"AtMostOnce", atMostOnce},
	{"AnswerIsTrue", answerIsTrue},
	{"RepeatGetsFirstAnswer", repeatGetsFirstAnswer},
	{"PostedOnceInOrder", postedOnceInOrder},
	{"OccurrenceOnce", occurrenceOnce},
	{"OnlyRerunsRepeat", onlyRerunsRepeat},
	{"EraseDeletesAll", eraseDeletesAll},
}

// allInvariants returns the ten lines, and the promises of limits, pauses, stays and pruning.
func allInvariants() []invariant { return slices.Concat(invariants[:], controls) }

// violations returns the first violation of each invariant that t breaks, by name.
func (t *trace) violations() map[string]string {
	found := make(map[string]string)
	for _, inv := range allInvariants() {
		inv.check(t, func(ok bool, format string, args ...any) {
			if !ok && found[inv.name] == "" {
				found[inv.name] = fmt.Sprintf(format, args...)
			}
		})
	}
	return found
}

// 1. A method's state, events, posts, schedules and index keys are saved together, or not at all.
func savedTogether(t *trace, require requireFunc) {
	for _, s := range t.snapshots {
		for _, r := range t.runsWhere(func(r *run) bool { return r.isSavedBy(s.at) }) {
			for _, p := range r.wrote {
				erased := p != inOutbox && t.isErased(r.began, s.at)
				n := count(s.tags[p], r.tag)
				require(n == 1 || erased, "%v is saved, but at %d it is in the %s %d times", r, s.at, p, n)
			}
		}
	}
}

// 2. An error, a panic or a duplicate unique key saves none of them.
func failureSavesNothing(t *trace, require requireFunc) {
	for _, r := range t.runsWhere((*run).isSaved) {
		require(r.succeeded, "%v failed, but is saved", r)
		require(!r.duplicate, "%v has a duplicate key, but is saved", r)
	}
}

// 3. Replies, streams, queries and later handlers see only saved changes. A reply can show only
// what its handler saw, and the handler's own changes, which line 5 covers.
func onlySavedIsSeen(t *trace, require requireFunc) {
	sights := slices.Clone(t.sights)
	for _, r := range t.runs {
		sights = append(sights, sight{r.began, "handler", r.saw})
	}
	for _, s := range sights {
		for _, tag := range s.tags {
			require(t.tagged(tag).isSavedBy(s.at), "at %d a %s sees %s, which is not saved", s.at, s.by, tag)
		}
	}
	for _, r := range t.runsWhere((*run).isSaved) { // an unsaved Erase shows as missing tags
		for _, earlier := range t.runsWhere(func(e *run) bool { return e.isSavedBy(r.began) && slices.Contains(e.wrote, inState) }) {
			require(slices.Contains(r.saw, earlier.tag) || t.isErased(earlier.began, r.began), "%v misses %v, which is saved", r, earlier)
		}
	}
}

// 4. A call takes effect at most once. The caller's own key extends that to its repeats, for 24
// hours and for each principal.
func atMostOnce(t *trace, require requireFunc) {
	for _, q := range t.requests {
		effects := t.effects(q.operation)
		require(len(effects) <= 1, "one call took effect as %v", effects)
		if r := t.tagged(q.text); r.tag != "" {
			require(r.call == q.call && r.principal == q.principal, "%v, got the answer for %s", q, r.principal)
		}
	}
	for _, r := range t.runs {
		require(r.peerReply == "" || r.peerReply == r.tag, "a direct call for principal %v got the reply for %s", r, r.peerReply)
	}
}

// 5. A reply means saved, an unknown outcome means maybe, and any other error means not saved.
func answerIsTrue(t *trace, require requireFunc) {
	for _, q := range t.requests {
		switch q.class {
		case replied:
			r := t.tagged(q.text)
			onlyRead := r.succeeded && len(r.wrote) == 0
			require(r.isSavedBy(q.answered) || onlyRead, "%v, is not saved", q)
		case failed, refused, libraryError:
			for _, r := range t.effects(q.operation) {
				require(r.request != q.id, "%v, is saved as %v", q, r)
			}
		case unknown, replaced:
		}
	}
}

// 6. A repeated key gets the first reply or error, unless the library caused that error. Filters
// may refuse the repeat, and Erase deletes the answer.
func repeatGetsFirstAnswer(t *trace, require requireFunc) {
	firsts := make(map[operation]*request)
	for _, q := range t.requests {
		first := firsts[q.operation]
		ran := slices.ContainsFunc(t.runs, func(r *run) bool { return r.request == q.id })
		erased := slices.ContainsFunc(t.runs, func(r *run) bool { return r.call == q.call && t.isErased(r.began, q.answered) })
		if shapes[t.calls[q.call].shape].awaits > 0 { // the call began before its run, and may have read the state then
			spansErasure := func(other *request) bool { return other.operation == q.operation && t.isErased(other.sent, q.answered) }
			erased = erased || slices.ContainsFunc(t.requests, spansErasure)
		}
		switch {
		case q.calm && t.calls[q.call].filter == "limit" && t.tagged(callName(q.call)+"1").began < q.sent:
			require(q.class == refused, "%v, has bypassed the filters", q)
		case len(t.effects(q.operation)) > 1: // line 4 reports this
		case q.isApplications() && first == nil:
			firsts[q.operation] = q
		case q.isApplications():
			require(q.answer == first.answer, "%v, repeats %v", q, first)
		case !q.calm, q.class == refused, q.class == unknown && erased:
		default:
			require(first == nil, "%v, repeats %v", q, first)
			require(ran, "%v, got that answer without running the handler", q)
		}
	}
}

// 7. A posted call takes effect once, and in order unless it is delayed; otherwise it fails
// finally or is parked. Only a call's own failures or crashes may park it, or rarely bad luck, and its crashes must.
func postedOnceInOrder(t *trace, require requireFunc) {
	onlyGuiltyAreParked(t, require)
	latest, blocked := make(map[arrival]moment), make(map[arrival]bool) // each arrival has one sender
	for i, c := range t.calls {
		if !c.arrival.isPosted() {
			continue
		}
		op, name := operation{call: i}, callName(i)
		effects := t.effects(op)
		erased := c.arrival.isErasable() && t.isErased(t.arranged[i], theEnd)
		require(len(effects) <= 1, "one posted call took effect as %v", effects)
		require(t.isSettled(op) || t.parked[i] || blocked[c.arrival] || erased, "%s is lost", name)
		if c.arrival == delayed {
			continue
		}
		for _, r := range effects {
			require(r.began > latest[c.arrival] && !blocked[c.arrival], "%v is out of order", r)
			latest[c.arrival] = r.began
		}
		blocked[c.arrival] = blocked[c.arrival] || t.parked[i]
	}
}

// onlyGuiltyAreParked includes scheduled calls, which are posted once they are due.
func onlyGuiltyAreParked(t *trace, require requireFunc) {
	for i := range t.calls {
		failures := t.runsWhere(func(r *run) bool { return r.call == i && r.guilty })
		kills := t.runsWhere(func(r *run) bool { return r.call == i && r.kills })
		require(len(kills) == 0 || t.parked[i] && len(kills) < maxKills, "%v have crashed members, and are not parked in time", kills)
		if t.parked[i] {
			effects := t.effects(operation{call: i})
			keptFailing := t.setup == impatient && len(failures) > 1 && failures[len(failures)-1].at.Sub(failures[0].at) >= patience
			guilty := keptFailing || len(kills) > 1
			excused := guilty || t.isUnlucky(i)
			require(excused && len(effects) == 0, "%s is parked after the failures %v and effects %v", callName(i), failures, effects)
		}
	}
}

// isUnlucky reports whether call i is innocent, but was parked because as many of its attempts met a crash as a killer's do. The
// random backoff makes that rare, but not impossible, for a call that outlasts the killer. TestHistories checks that it is rare.
func (t *trace) isUnlucky(i int) bool {
	unended := 0
	for _, a := range t.attempts {
		if a.call == i && a.ended.IsZero() {
			unended++
		}
	}
	return t.fault == poisoned && t.parked[i] && shapes[t.calls[i].shape].awaits > shapes["kill"].awaits && unended >= poison.Limit
}

// 8. Each occurrence of a schedule takes effect once, unless it fails finally, is parked or is erased.
// A schedule that is set again follows the table in renewal_test.go.
func occurrenceOnce(t *trace, require requireFunc) {
	if t.calls[0].arrival == renewed {
		followsTable(t, require)
	}
	for i, c := range t.calls {
		for period := range map[arrival]int{scheduled: 1, recurring: 2}[c.arrival] {
			op := operation{call: i, period: period}
			require(len(t.effects(op)) <= 1, "one occurrence took effect as %v", t.effects(op))
			excused := t.parked[i] || t.isErased(t.arranged[i], theEnd)
			require(t.isSettled(op) || excused, "occurrence %d of %s is lost", period+1, callName(i))
		}
	}
}

// 9. A handler can run again, so anything else that it does may be repeated, including direct calls
// to other grains. The line permits rather than promises, so this checks its bounds: a direct call
// takes effect at most once in each run, and is not undone with its run.
func onlyRerunsRepeat(t *trace, require requireFunc) {
	for _, r := range t.runs {
		n := count(t.visits, r.tag)
		require(n <= 1, "the direct call of %v took effect %d times", r, n)
		require(n > 0 || r.peerReply != r.tag, "the direct call of %v got a reply, but had no effect", r)
	}
}

// 10. Erase deletes all of an identity's data, including the calls that are scheduled or delayed for it.
// Line 7 checks that other calls to it are still delivered, and line 1 that those from it are kept.
func eraseDeletesAll(t *trace, require requireFunc) {
	requireGone := func(tags []string, at moment, where any) {
		for _, tag := range tags {
			r := t.tagged(tag)
			require(r.tag == "" || !t.isErased(r.began, at), "%s is erased, but at %d it is in: %v", tag, at, where)
		}
	}
	for _, s := range t.snapshots {
		for p, tags := range s.tags {
			if p != inOutbox {
				requireGone(tags, s.at, p)
			}
		}
	}
	for _, q := range t.requests {
		requireGone([]string{q.text}, q.sent, q)
	}
	for _, r := range t.runsWhere((*run).isSaved) {
		requireGone(r.saw, r.began, r)
		if a := t.calls[r.call].arrival; a.isErasable() {
			require(!t.isErased(t.arranged[r.call], r.began), "%v took effect after its call was erased", r)
		}
	}
}

func count(tags []string, tag string) (n int) {
	for _, other := range tags {
		if other == tag {
			n++
		}
	}
	return n
}
