package survey

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

const (
	// SlowThreshold is the save latency or queue wait at which the health summary reports it.
	SlowThreshold = time.Second
	// LateThreshold is the same for reminders and outbox messages.
	LateThreshold = 30 * time.Second
)

// backlog describes the work that is stuck or late on a member. Apart from stateOut, its
// fields are the largest values seen in the last minute or so.
type backlog struct {
	stateOut                          time.Duration // how long calls to the state store have been failing
	queueWait, reminderLag, outboxAge time.Duration
	parked                            uint64
	paused                            string // names the kinds and methods
	workProblem, workBacklog          string // see work.Summarize
	failingKinds                      string // those with an identity that can't start
}

func newBacklog(r *dashboardpb.ReportReply) backlog {
	return backlog{
		stateOut: time.Duration(r.GetStateOut()), queueWait: time.Duration(r.GetQueueWait()),
		reminderLag: time.Duration(r.GetReminderLag()), outboxAge: time.Duration(r.GetOutboxAge()), parked: r.GetParked(),
		paused: display.JoinFew(r.GetPaused()), workProblem: r.GetWorkProblem(), workBacklog: r.GetWorkBacklog(),
		failingKinds: display.JoinFew(r.GetFailedStarts().GetKinds()),
	}
}

// max returns the larger value of each field.
func (b backlog) max(o backlog) backlog {
	return backlog{
		stateOut: max(b.stateOut, o.stateOut), queueWait: max(b.queueWait, o.queueWait),
		reminderLag: max(b.reminderLag, o.reminderLag), outboxAge: max(b.outboxAge, o.outboxAge), parked: max(b.parked, o.parked),
		paused: max(b.paused, o.paused), workProblem: max(b.workProblem, o.workProblem), workBacklog: max(b.workBacklog, o.workBacklog),
		failingKinds: max(b.failingKinds, o.failingKinds),
	}
}

// remarks returns what the health summary adds about work that waits as intended. Each begins with a semicolon.
func (b backlog) remarks() (text string) {
	if b.paused != "" {
		text += "; paused: " + b.paused
	}
	if b.workBacklog != "" {
		text += "; " + b.workBacklog
	}
	return text
}

// problem describes the most serious problem in b and the latest point, or returns "".
// Causes come before their symptoms.
func (b backlog) problem(last Point) string {
	switch {
	case b.stateOut >= OutageThreshold:
		return "State store failing for " + display.Roughly(b.stateOut) + ": actors cannot load or save their state"
	case last.Shed > 0:
		return "Overloaded: " + display.Number(last.Shed, "message", "messages") + " rejected in the last second"
	case b.failingKinds != "":
		return "Identities of kind " + b.failingKinds + " have failed to start; see the admin commands failures and inspect"
	case last.Failing() >= failureThreshold:
		return fmt.Sprintf("%.0f%% of requests are failing", last.Failing())
	case last.SaveLatency >= SlowThreshold:
		return "Saving state is slow: the 99th percentile is " + display.Roughly(last.SaveLatency)
	case b.parked > 0:
		return "Posted calls are parked; list them with the admin command parked"
	case b.workProblem != "":
		return b.workProblem + "; see Work, or the admin command work"
	case b.outboxAge >= LateThreshold:
		return "Posted calls were up to " + display.Roughly(b.outboxAge) + " late in the last minute"
	case b.reminderLag >= LateThreshold:
		return "Reminders were up to " + display.Roughly(b.reminderLag) + " late in the last minute"
	case b.queueWait >= SlowThreshold:
		return "Messages were queued for up to " + display.Roughly(b.queueWait) + " in the last minute"
	}
	return ""
}
