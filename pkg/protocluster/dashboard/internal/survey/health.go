package survey

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
)

// A Health is a one-line summary of the cluster's health.
type Health struct {
	Weight string `json:"weight"`
	Text   string `json:"text"`
}

// The weights of a health summary or an event, which give its severity.
const (
	Plain = "plain"
	Good  = "good"
	Bad   = "bad"
	Worst = "worst" // a guarantee was violated
)

const (
	// OutageThreshold is how long a store must be unavailable before the health summary reports
	// it.
	OutageThreshold = 3 * time.Second
	// failureThreshold is the percentage of failed requests at which the health summary reports
	// them.
	failureThreshold = 2
)

// Judge returns the Health for the most serious problem, given the members, the number
// of duplicate activations, and the latest point.
func Judge(members []Member, twice int, last Point) Health {
	var (
		identities, waiting uint64
		idle, out           time.Duration
		up                  int
		why, away           []string
		stuck               backlog
	)
	for _, m := range members {
		switch {
		case m.Status == "out":
			away = append(away, m.Name+" was removed")
			continue
		case m.Status == "up" && m.Idle == 0:
			up++
		case m.Status != "up":
			away = append(away, m.Name+" is "+m.Status)
		}
		identities += m.Identities
		stuck = stuck.max(m.backlog)
		out = max(out, time.Duration(m.StoreOut)*time.Millisecond)
		switch {
		case m.Idle == 0:
		case m.Answers:
			why = append(why, m.Name+" has no lease")
		default:
			why = append(why, m.Name+" is not responding")
		}
		waiting += m.unavailable()
		idle = max(idle, m.Idle)
	}
	where := display.Number(identities, "identity", "identities") + " on " + display.Number(up, "member", "members") + stuck.remarks()
	switch {
	case twice > 0:
		return Health{Worst, fmt.Sprintf("%s active on two members at once", display.Number(twice, "identity is", "identities are"))}
	case waiting > 0:
		return Health{Bad, fmt.Sprintf("%s unavailable%s: %s",
			display.Number(waiting, "identity", "identities"), during(idle), display.JoinFew(why))}
	case len(why) > 0:
		return Health{Bad, display.JoinFew(why)}
	case up == 0:
		return Health{Bad, "No member is up"}
	case out >= OutageThreshold:
		return Health{Bad, "View store unreachable for " + display.Roughly(out) +
			": members cannot join or be replaced, and strict kinds pause after 68 s"}
	case stuck.problem(last) != "":
		return Health{Bad, stuck.problem(last)}
	case len(away) > 0:
		return Health{Plain, where + "; " + display.JoinFew(away)}
	}
	return Health{Good, "Healthy: " + where}
}

// unavailable returns the number of identities that m hosts but cannot serve.
func (m Member) unavailable() uint64 {
	if m.Idle == 0 {
		return 0
	}
	return m.Identities
}

// during returns " for " and the duration, or "" if the duration is unknown.
func during(d time.Duration) string {
	if d < time.Millisecond {
		return ""
	}
	return " for " + display.Roughly(d)
}
