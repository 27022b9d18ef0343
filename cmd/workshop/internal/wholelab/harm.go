package wholelab

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/internal/wholewire"
)

// measures has a function for each scene, which looks for the harm that its part prevents. The scene may have been cut short.
var measures = map[Part]func(Record) labproc.Line{
	Kinds:     measureKinds,
	Placement: measurePlacement,
	Lookup:    measureLookup,
	Lease:     measureLease,
	Failover:  measureFailover,
	Eviction:  measureEviction,
	Wiring:    measureWiring,
	Request:   func(Record) labproc.Line { return labproc.Line{Outcome: labproc.Passed} },
}

func measureKinds(r Record) labproc.Line {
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
		return failure("%d of %d kinds could not be reached", unreached, len(waiting))
	case unrejected > 0:
		return failure("%d calls to an unknown kind were not rejected", unrejected)
	}
	return success("%d of %[1]d kinds were reached from every member", len(waiting))
}

func kindOf(id string) string {
	kind, _, _ := strings.Cut(id, "/")
	return kind
}

func measurePlacement(r Record) labproc.Line {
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
		return failure("the third member got %d of %d users", taken, len(before))
	}
	line := success("%d of %d users moved between members that stayed", moved, len(before))
	if moved > 0 {
		line.Outcome = labproc.Failed
	}
	return line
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

func measureLookup(r Record) labproc.Line {
	_, trial := r.during(Trial)
	calls, starts := len(trial.Of(wholewire.Calling)), len(trial.About(wholewire.Watched).Of(wholewire.Starting))
	lookups := trial.Of(wholewire.Traced).Where(func(e wholewire.Event) bool { return e.Function == "lookup.Locate" })

	switch {
	case starts > 1:
		return failure("%d first calls started %s %d times", calls, wholewire.Watched, starts)
	case len(lookups) > calls && len(trial.Successes()) > 0: // the member's retries must not hide that Lookup refused to wait
		return failure("%d first calls were refused %d times", calls, len(lookups)-calls)
	}
	return success("%d first calls started %s once", calls, wholewire.Watched)
}

func measureLease(r Record) labproc.Line {
	pause, trial := r.during(Trial)
	replaced := trial.On(pause.Target)
	calls := len(replaced.Of(wholewire.Calling))
	answers := 0
	if resumed := replaced.Of(wholewire.Resumed); len(resumed) > 0 {
		answers = len(replaced.Of(wholewire.Answered).After(resumed[0].At))
	}

	if answers == 0 {
		return success("the replaced host answered 0 of %d calls", calls)
	}
	line := failure("a zombie answered %d of %d calls", answers, calls)
	line.Detail = fmt.Sprintf("%s was paused before it handled the answer to a heartbeat. It woke up after another member had "+
		"taken over, and answered for %s again.", pause.Target, wholewire.Watched)
	return line
}

func measureFailover(r Record) labproc.Line {
	drop, trial := r.during(Trial)
	_, warmUp := r.during(WarmUp)
	hosts := hostsOfUsers(warmUp)
	inherited := trial.FirstAnswers().Where(func(e wholewire.Event) bool { return hosts[e.ID] == drop.Target && e.Member != drop.Target })
	if len(inherited) == 0 {
		return labproc.Line{Outcome: labproc.Passed} // no call has reached a new host, which is reported as a failed call
	}
	takeover := inherited[0]

	if late := staleAnswers(r.Events).On(drop.Target); len(late) > 0 {
		line := failure("two hosts answered at once, for %.1f s", max(late.Last().At.Sub(takeover.At).Seconds(), 0.1))
		line.Detail = fmt.Sprintf("The registry dropped %s, whose lease was still valid. %s started %s while %[1]s still answered for it.",
			drop.Target, takeover.Member, late[0].ID)
		return line
	}
	if stopped := trial.On(takeover.Member).Of(wholewire.Stopping); len(stopped) > 0 {
		return failure("%d users were stopped whose host had not failed", len(stopped))
	}
	return success("one host at a time, with a takeover after %.1f s", takeover.At.Sub(drop.Began).Seconds())
}

func measureEviction(r Record) labproc.Line {
	const clockError = 250 * time.Millisecond
	users, early, stayed := map[string]bool{}, map[string]bool{}, map[string]bool{}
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
		}
		users[start.ID] = true
	}

	_, trial := r.during(Trial)
	sent := len(trial.Of(wholewire.Calling).Required())
	lost := sent - len(trial.Successes())
	switch {
	case len(early) > 0:
		return failure("%d of %d users were evicted too early", len(early), len(users))
	case lost > 0:
		return failure("%d of %d messages were lost during a slow stop", lost, sent)
	case len(stayed) > 0:
		return failure("%d of %d idle users stayed in memory", len(stayed), len(users))
	}
	return success("%d of %[1]d idle users evicted, 0 of %d messages lost", len(users), sent)
}

func measureWiring(r Record) labproc.Line {
	crash, trial := r.during(Trial)
	interrupted := len(trial.On(crash.Target).Of(wholewire.Answered))
	repeated := repeatedMessages(trial)

	line := success("%d of %d interrupted messages were handled twice", repeated, interrupted)
	if repeated > 0 {
		line.Outcome = labproc.Failed
		line.Detail = fmt.Sprintf("Their callers saw the connection to %s break, and sent them again to the next host.", crash.Target)
	}
	return line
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
