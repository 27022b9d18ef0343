package wholelab

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/internal/wholewire"
)

// measures has a function for each scene, which looks for the harm that its part prevents. The scene may have been cut short.
// Each also decides whether a delay could have caused that harm, or hidden it.
var measures = map[Part]func(Record) finding{
	Kinds:     measureKinds,
	Placement: measurePlacement,
	Lookup:    measureLookup,
	Lease:     measureLease,
	Failover:  measureFailover,
	Eviction:  measureEviction,
	Wiring:    measureWiring,
	Wallet:    measureWallet,
	Request:   func(Record) finding { return finding{Outcome: labproc.Passed, isCertain: true} },
}

func measureKinds(r Record) finding {
	waiting := map[string]int{} // the calls that haven't succeeded, by kind
	for _, e := range r.Events.Of(wholewire.Calling) {
		waiting[kindOf(e.ID)]++
	}
	for _, e := range r.Events.Successes() {
		waiting[kindOf(e.ID)]--
	}
	unrejected := waiting[kindOf(wholewire.Ghost)]
	delete(waiting, kindOf(wholewire.Ghost))

	unreached := 0
	for _, calls := range waiting {
		unreached += min(calls, 1)
	}
	switch {
	case unreached > 0:
		return failure("%d of %d kinds could not be reached", unreached, len(waiting)).certainIf(r.callsHadTime())
	case unrejected > 0:
		return failure("%d calls to an unknown kind were not rejected", unrejected).certainIf(r.callsHadTime())
	}
	return success("%d of %[1]d kinds were reached from every member", len(waiting)).certainIf(true)
}

func kindOf(id string) string {
	kind, _, _ := strings.Cut(id, "/")
	return kind
}

func measurePlacement(r Record) finding {
	const fewest, most = 5, 70 // of 100 users; a fair hash gives a third member another share about once in a trillion runs
	_, warmUp := r.during(WarmUp)
	join, trial := r.during(Trial)
	before, after := hostsOfUsers(warmUp), hostsOfUsers(trial)

	moved, taken := 0, 0
	for id, host := range after {
		switch host {
		case join.Target:
			taken++
		case before[id]:
		default:
			moved++
		}
	}
	isComplete := len(after) > 0 && len(after) == len(before)
	if isComplete && moved == 0 && (taken < fewest || taken > most) {
		return failure("the third member got %d of %d users", taken, len(before)).certainIf(r.hasScriptedViews())
	}
	line := success("%d of %d users moved between members that stayed", moved, len(before))
	if moved > 0 {
		line.Outcome = labproc.Failed
	}
	return line.certainIf(r.hasScriptedViews()) // only the views decide where a user runs
}

// hostsOfUsers returns the member that answered last for each user.
func hostsOfUsers(events Events) map[string]string {
	hosts := map[string]string{}
	for _, e := range events.Of(wholewire.Answered) {
		if kindOf(e.ID) == "user" {
			hosts[e.ID] = e.Member
		}
	}
	return hosts
}

func measureLookup(r Record) finding {
	phase, trial := r.during(Trial)
	calls := len(trial.Of(wholewire.Calling))
	starts := trial.About(wholewire.Watched).Of(wholewire.Starting)
	lookups := trial.traced("lookup.Locate")
	wasCalm := r.wasCalmSince(phase.Began.Add(-stallWindow))

	switch {
	case len(starts) > 1:
		// A lapsed lease stops an actor, which then starts again. But no delay gives one member two at once.
		host := trial.About(wholewire.Watched).On(starts[0].Member)
		ranTogether := len(host.Of(wholewire.Starting))-len(host.Of(wholewire.Stopping)) > 1
		return failure("%d first calls started %s %d times", calls, wholewire.Watched, len(starts)).certainIf(ranTogether || wasCalm)
	case len(lookups) > calls && len(trial.Successes()) > 0: // the member's retries must not hide that Lookup refused to wait
		return failure("%d first calls were refused %d times", calls, len(lookups)-calls).certainIf(wasCalm)
	}

	host := trial.On(starts.Last().Member)
	duringStart := host.traced("lookup.Serve").After(starts.Last().At).until(host.traced("eviction.Started").Last().At)
	return success("%d first calls started %s once", calls, wholewire.Watched).certainIf(len(duringStart) > 0 || wasCalm)
}

func measureLease(r Record) finding {
	pause, trial := r.during(Trial)
	replaced := trial.On(pause.Target)
	calls := len(replaced.Of(wholewire.Calling))
	resumed := replaced.Of(wholewire.Resumed).Last()
	answers := 0
	if resumed.Member != "" {
		answers = len(replaced.Of(wholewire.Answered).After(resumed.At))
	}

	if answers == 0 {
		// A lease that counts from the answer is valid for only a moment after the pause, so the calls must fall into that moment.
		called := replaced.Of(wholewire.Calling).Last().At
		wasPrompt := called.Sub(resumed.At) < tolerableStall && replaced.lost(resumed.At, called.Add(time.Second)) < tolerableStall
		return success("the replaced host answered 0 of %d calls", calls).certainIf(calls > 0 && wasPrompt)
	}
	line := failure("a zombie answered %d of %d calls", answers, calls).certainIf(true) // a delay only makes its lease older
	line.Detail = fmt.Sprintf("%s was paused before it handled the answer to a heartbeat. It woke up after another member had "+
		"taken over, and answered for %s again.", pause.Target, wholewire.Watched)
	return line
}

func measureFailover(r Record) finding {
	drop, trial := r.during(Trial)
	_, warmUp := r.during(WarmUp)
	hosts := hostsOfUsers(warmUp)
	inherited := trial.FirstAnswers().Where(func(e wholewire.Event) bool { return hosts[e.ID] == drop.Target && e.Member != drop.Target })
	if len(inherited) == 0 {
		return finding{Outcome: labproc.Passed} // no call has reached a new host, which is reported as a failed call
	}
	takeover := inherited[0]
	wasCalm := r.wasCalmSince(drop.Began.Add(-stallWindow))

	if late := staleAnswers(r.Events).On(drop.Target); len(late) > 0 {
		line := failure("two hosts answered at once, for %.1f s", max(late.Last().At.Sub(takeover.At).Seconds(), 0.1))
		line.Detail = fmt.Sprintf("The registry dropped %s, whose lease was still valid. %s started %s while %[1]s still answered for it.",
			drop.Target, takeover.Member, late[0].ID)

		// A delay between the check and the answer makes one answer of an actor late, but its next message is checked again.
		answeredAgain := slices.ContainsFunc(late, func(e wholewire.Event) bool { return len(late.answersOf(e.Activation)) > 1 })
		return line.certainIf(answeredAgain || wasCalm)
	}
	if stopped := trial.On(takeover.Member).Of(wholewire.Stopping); len(stopped) > 0 {
		return failure("%d users were stopped whose host had not failed", len(stopped)).certainIf(wasCalm)
	}

	// The gate was tested if the new host served its own users well before the old host stopped serving.
	oldHostsEnd := trial.On(drop.Target).Of(wholewire.Answered).Last().At
	bothServed := len(trial.On(takeover.Member).Of(wholewire.Answered).until(oldHostsEnd.Add(-tolerableStall))) > 0
	took := takeover.At.Sub(drop.Began)
	return success("one host at a time, with a takeover after %.1f s", took.Seconds()).certainIf(bothServed || wasCalm)
}

func measureEviction(r Record) finding {
	const clockError = 250 * time.Millisecond
	users, early, stayed := map[string]bool{}, map[string]bool{}, map[string]bool{}
	sweepsHadTime := false // a user has stayed although its member ran for long enough to evict it
	for _, start := range r.Events.Of(wholewire.Starting) {
		life := r.Events.Where(func(e wholewire.Event) bool { return e.Activation == start.Activation })
		used := slices.Concat(Events{start}, life.Of(wholewire.Answered)).Last().At
		stop := life.Of(wholewire.Stopping)
		lastSeen := r.Events.On(start.Member).Last().At

		switch {
		case len(stop) > 0 && stop[0].At.Sub(used) < ShortIdle-clockError:
			early[start.ID] = true
		case start.ID == Regular:
			continue
		case len(stop) == 0 && lastSeen.Sub(used) >= Overdue:
			stayed[start.ID] = true
			ran := lastSeen.Sub(used) - r.Events.On(start.Member).lost(used, lastSeen)
			sweepsHadTime = sweepsHadTime || ran >= ShortIdle+2*tolerableStall
		}
		users[start.ID] = true
	}

	_, trial := r.during(Trial)
	sent := len(trial.Of(wholewire.Calling).Required())
	lost := sent - len(trial.Successes())
	switch {
	case len(early) > 0:
		return failure("%d of %d users were evicted too early", len(early), len(users)) // as a lapsed lease would do
	case lost > 0:
		return failure("%d of %d messages were lost during a slow stop", lost, sent).certainIf(r.callsHadTime())
	case len(stayed) > 0:
		return failure("%d of %d idle users stayed in memory", len(stayed), len(users)).certainIf(sweepsHadTime)
	}

	line := success("%d of %[1]d idle users evicted, 0 of %d messages lost", len(users), sent)
	stops := trial.About(wholewire.Watched).Of(wholewire.Stopping)
	calledDuringStop := len(stops) > 0 && len(trial.Of(wholewire.Calling).Required().until(stops[0].At.Add(tolerableStall))) > 0
	return line.certainIf(calledDuringStop && r.hasScriptedViews())
}

func measureWiring(r Record) finding {
	crash, trial := r.during(Trial)
	interrupted := len(trial.On(crash.Target).Of(wholewire.Answered))
	repeated := repeatedMessages(trial)

	line := success("%d of %d interrupted messages were handled twice", repeated, interrupted)
	if repeated > 0 {
		line.Outcome = labproc.Failed
		line.Detail = fmt.Sprintf("Their callers saw the connection to %s break, and sent them again to the next host.", crash.Target)
		return line.certainIf(true)
	}

	// A call that is still under way may yet be retried.
	allEnded := len(trial.Of(wholewire.Called)) == len(trial.Of(wholewire.Calling))
	return line.certainIf(interrupted > 0 && allEnded)
}

// measureWallet adds up the scenarios. Each of their steps waits for the one before, so no delay can cause or hide harm.
func measureWallet(r Record) finding {
	var sum wallet.Money
	for _, audit := range r.Audits {
		sum.Acknowledged += audit.Money.Acknowledged
		sum.Lost += audit.Money.Lost
		sum.Doubled += audit.Money.Doubled
	}
	line := MoneyLine(sum)

	i := slices.IndexFunc(r.Audits, func(audit wallet.Result) bool { return len(audit.Findings) > 0 })
	if i < 0 {
		return finding{Line: line, isCertain: true}
	}
	first := r.Audits[i].Findings[0]
	if line.Outcome != labproc.Failed {
		line = failure("%s", first.Summary).Line
	}
	line.Detail = r.Audits[i].Scenario.Story() + " " + first.Detail
	if len(first.Tasks) > 0 && first.Tasks[0].Round > 0 {
		line.Detail += fmt.Sprintf(" See round %d.", first.Tasks[0].Round)
	}
	return finding{Line: line, isCertain: true}
}

// A Step is something that a function of a part did for a request.
type Step struct{ Member, Function, Action string }

// Path returns the steps in the record of the scene [Request]: first the caller's, and then the host's. It has only the first
// step of each function, because the host repeats its checks for as long as the actor runs.
func Path(r Record) (steps []Step) {
	call, trial := r.during(Trial)
	traced := trial.Of(wholewire.Traced)
	host := trial.Of(wholewire.Answered).Last().Member

	for _, e := range slices.Concat(traced.On(call.Target), traced.On(host)) {
		if !slices.ContainsFunc(steps, func(s Step) bool { return s.Function == e.Function }) {
			steps = append(steps, Step{Member: e.Member, Function: e.Function, Action: r.withNames(e.Text)})
		}
	}
	return steps
}
