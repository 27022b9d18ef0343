package limiter

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/planning"
)

// This file answers the requests of package queuestats.

const (
	// MaxReported limits each list in one member's report.
	MaxReported = 20_000
	// overdueAfter is how long an offer may be unanswered before it is reported, and the time between two warnings about slow attempts.
	overdueAfter = time.Minute
)

// reportAttempts returns the attempts that this member is running, and the limit and speed of each method.
func (h *host) reportAttempts() *statepb.Attempts {
	reply := &statepb.Attempts{Uptime: int64(time.Since(h.created)), Running: h.limiter.running(h.node)}
	for _, m := range h.allMethods() {
		timing := m.permits.timing()
		pace := &statepb.Attempts_Pace{Method: m.name, Permits: int64(m.limit.Permits()), Interval: int64(m.limit.Interval()),
			Takes: int64(timing.meanDuration), Grouped: m.groupOf != nil, GroupPermits: int64(m.limit.PerGroup),
			Usual: int64(timing.meanSuccess), Offers: m.queueRunner.overdueOffers()}
		if !timing.lastStart.IsZero() {
			pace.SinceStart = new(int64(max(h.now().Sub(timing.lastStart), 0)))
		}
		reply.Paces = append(reply.Paces, pace)
	}
	return reply
}

// overdueOffers returns the offers to queued calls that their receivers have not answered within overdueAfter.
func (qr *queueRunner) overdueOffers() (slow []*statepb.Attempts_Running) {
	qr.openOffers.Range(func(call, at any) bool {
		if c, age := call.(*planning.Call), time.Since(at.(time.Time)); age >= overdueAfter {
			slow = append(slow, &statepb.Attempts_Running{Id: c.ID, Receiver: c.Receiver, Age: int64(age)})
		}
		return len(slow) < MaxReported
	})
	return slow
}

// reportGroups returns the group of each receiver in request, as the function state.Groups.Of of the method names it.
func (h *host) reportGroups(request *statepb.Groups) *statepb.Groups {
	reply := new(statepb.Groups)
	if h.limiter.groups[request.GetMethod()] != nil {
		m := h.ensureMethod(request.GetMethod())
		for _, receiver := range request.GetNames() {
			reply.Names = append(reply.Names, m.groupOf(receiver))
		}
	}
	return reply
}
