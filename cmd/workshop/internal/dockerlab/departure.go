package dockerlab

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
)

// detection is how long after its start a fault can remove a member, even if the fault has
// already ended.
const detection = 5 * time.Second

// departures reports whether the actions explain every departure from the view. The
// actions must include those before r, because a fault can outlast a check. An unexplained
// departure is a warning if the machine is overloaded or the lab did nothing during r, and
// a failure otherwise.
func departures(r *checker.Report, actions []Action, overload string) Finding {
	var text strings.Builder
	before := r.Before
	for _, v := range r.Views {
		for _, name := range before {
			if !slices.Contains(v.Members, name) && !faultsAt(v.At, actions).explain(name) {
				fmt.Fprintf(&text, "%s left the view in epoch %d, although no fault should have removed it\n", name, v.Epoch)
			}
		}
		before = v.Members
	}
	switch {
	case text.Len() == 0:
		return Finding{OK: true, Text: "no member left the view unexpectedly"}
	case len(actionsSince(actions, r.Since)) == 0:
		return Finding{OK: true, Warn: true, Text: text.String() + noFault + overload}
	}
	excused := overload != ""
	return Finding{OK: excused, Warn: excused, Late: !excused, Text: text.String() + "see the timeline and the member's log" + overload}
}

// target is what an action applies to: the two sides of a partition, or "" and a container.
type target [2]string

func targetOf(who, with string) target { return target{min(who, with), max(who, with)} }

// faults is the set of stopped containers and partitions.
type faults map[target]bool

// faultsAt returns the faults that can account for an event at the given time.
func faultsAt(at time.Time, actions []Action) faults {
	active, recent := faults{}, faults{}
	for _, a := range actions {
		if a.At.After(at.Add(maxSkew)) {
			continue
		}
		t := targetOf(a.Who, a.With)
		if a.Verb != Resume && a.Verb != Heal {
			active[t] = true
			recent[t] = at.Sub(a.At) < detection
		}
		if ends := a.Verb == Resume || a.Verb == Heal || a.Verb == Restart; ends && at.Sub(a.At) > a.Took+maxSkew {
			active[t] = recent[t]
		}
	}
	return active
}

// explain reports whether the faults can remove member: it is stopped, or it cannot reach
// any other member. Losing Consul counts too, because best-effort lookups rely on Consul
// to detect failures.
func (f faults) explain(member string) bool {
	reachable := func(other string) bool {
		return other != member && !f[targetOf(other, "")] && !f[targetOf(member, other)]
	}
	return f[targetOf(member, "")] || f[targetOf(member, "consul")] || !slices.ContainsFunc(Members, reachable)
}
