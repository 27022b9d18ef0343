package dockerlab

import (
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
)

const (
	// maxOutage is the longest outage that still counts as a normal failover. It is far
	// above the expected failover time, so that a busy machine does not fail the check.
	maxOutage = 15 * time.Second
	// requestTimeout is the client's timeout. A shorter outage is only a delay.
	requestTimeout = time.Second

	noFault = "the lab injected no fault, so the cause is its startup, a docker command or a slow machine"
)

// availability compares the outages in r with those that the actions should cause. A
// larger outage is a warning if slow replies or an overloaded machine explain it, and a
// failure otherwise.
func availability(r *checker.Report, actions []Action, overload string) Finding {
	s := r.OutageSummary()
	if s.Users == 0 {
		return Finding{OK: true, Text: "no user was unavailable"}
	}
	text := fmt.Sprintf("%d of %d users %s unavailable; the longest outage lasted %s and the median %s\n",
		s.Users, r.Users, were(s.Users), seconds(s.Longest), seconds(s.Median))
	warn := func(why string) Finding { return Finding{OK: true, Warn: true, Text: text + why + overload} }
	switch {
	case s.Longest > maxOutage:
		return Finding{Late: true, Text: fmt.Sprintf("%sno failover should take more than %v%s", text, maxOutage, overload)}
	case len(actions) == 0:
		return warn(noFault)
	}
	most, promise := expectation(actions, r.Users)
	switch timedOut := timedOut(r, actions[0].At); {
	case s.Users <= most:
		return Finding{OK: true, Text: text + "as expected: " + promise}
	case timedOut <= most:
		return warn(fmt.Sprintf("%s, but slow replies count as outages too\n%s waited for a second or more after the fault\n"+
			"the rest waited for more than %v, or were delayed before the fault", promise, countUsers(timedOut), checker.Slow))
	case overload != "":
		return warn(promise)
	default:
		return Finding{Late: true, Text: fmt.Sprintf("%s%s, but %s waited for a second or more; see the timeline",
			text, promise, countUsers(timedOut))}
	}
}

// expectation returns how many of the users the actions may make unavailable, and why. It
// goes by the actions rather than a scenario's name, because faults can be injected by hand.
func expectation(actions []Action, users int) (most int, promise string) {
	targets, cuts, harmless := map[string]bool{}, faults{}, true
	for _, a := range actions {
		if a.With == "" {
			targets[a.Who] = true
			continue
		}
		cuts[targetOf(a.Who, a.With)] = true
		harmless = harmless && (a.With == "consul" || slices.Contains(Members, a.With))
	}
	switch {
	case targets[database]:
		return users, "every user needs PostgreSQL"
	case len(targets) == 0 && len(cuts) == 1 && harmless:
		return 0, "this partition should leave every user available"
	case len(targets) == 1 && len(cuts) == 0:
		return users / 2, "stopping one member should affect only its own users, about a third"
	}
	return users, "these faults can affect any user"
}

// timedOut returns the number of users that were unavailable for a whole request timeout
// after the given time.
func timedOut(r *checker.Report, after time.Time) int {
	users := map[string]bool{}
	for _, o := range r.Outages {
		if o.To.IsZero() || min(o.To.Sub(o.From), o.To.Sub(after)) >= requestTimeout {
			users[o.User] = true
		}
	}
	return len(users)
}
