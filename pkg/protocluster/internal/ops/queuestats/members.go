package queuestats

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// askTimeout is how long a member has to report.
const askTimeout = time.Second

// ActorName returns the name of the actor that speaks for the attempts at a kind's calls on one member. It answers
// statepb.Census.
func ActorName(kind string) string { return "cluster/attempts/" + kind }

// Send sends a request to that actor on every member that may be running calls of kind. It returns the replies by member ID.
func Send(node *cluster.Cluster, kind string, request any, timeout time.Duration) map[string]*actor.Future {
	replies := make(map[string]*actor.Future)
	for _, m := range node.View().Members {
		if m.Hosts(kind) && (m.Status == cluster.Up || m.Status == cluster.Leaving) {
			replies[m.ID] = node.System().RequestFuture(actor.NewPID(m.Address, ActorName(kind)), request, timeout)
		}
	}
	return replies
}

// A Report is what the members know about the attempts at one kind's calls.
type Report struct {
	Running map[string]Attempt // by the ID with which the call was posted

	paces   map[string][]*statepb.Attempts_Pace // by method, one for each member
	grouper map[string]*actor.PID               // by method, the actor of a member that knows its groups
	uptime  time.Duration                       // of the oldest member
}

// An Attempt is a call that is running.
type Attempt struct {
	Method, Receiver string
	For              time.Duration
	Blocks           string // the sender whose later undelayed calls wait for it, or ""
}

// Ask returns the reports for the given kinds. They omit the members that don't answer.
func Ask(ctx context.Context, node *cluster.Cluster, kinds ...string) map[string]Report {
	replies := make(map[string]map[string]*actor.Future)
	for _, kind := range kinds {
		replies[kind] = Send(node, kind, statepb.NewAttemptsRequest(), askTimeout)
	}
	reports := make(map[string]Report)
	for kind, futures := range replies {
		r := Report{Running: make(map[string]Attempt), paces: make(map[string][]*statepb.Attempts_Pace),
			grouper: make(map[string]*actor.PID)}
		for id, f := range futures {
			reply, _ := f.Wait(ctx)
			m, _ := reply.(*statepb.Attempts)
			for _, a := range m.GetRunning() {
				r.Running[a.GetId()] = Attempt{a.GetMethod(), a.GetReceiver(), time.Duration(a.GetAge()), a.GetBlocks()}
			}
			for _, p := range m.GetPaces() {
				r.paces[p.GetMethod()] = append(r.paces[p.GetMethod()], p)
				if member, known := node.View().Member(id); known && p.GetGrouped() {
					r.grouper[p.GetMethod()] = actor.NewPID(member.Address, ActorName(kind))
				}
			}
			r.uptime = max(r.uptime, time.Duration(m.GetUptime()))
		}
		reports[kind] = r
	}
	return reports
}

// assess sets w.Usual and w.Ignored.
func (r Report) assess(w *inspect.MethodWork) {
	for _, p := range r.paces[w.Method] {
		w.Usual = max(w.Usual, time.Duration(p.GetUsual()))
		for _, offer := range p.GetOffers() {
			if _, runs := r.Running[callstatus.OriginalID(offer.GetId())]; !runs && time.Duration(offer.GetAge()) > w.Ignored {
				w.Ignored = time.Duration(offer.GetAge())
				w.IgnoredBy = offer.GetReceiver()
			}
		}
	}
}

// forecast sets w.Remaining and w.Stalled. It needs w.Groups.
func (r Report) forecast(w *inspect.MethodWork) {
	queued := w.ByStatus[callstatus.Queued]
	paces := r.paces[w.Method]
	if queued.Count == 0 || w.Paused || len(paces) == 0 {
		return
	}
	var interval, takes time.Duration
	idle := time.Duration(-1)
	permits := int64(1)
	for _, p := range paces {
		interval = max(interval, time.Duration(p.GetInterval()))
		permits = max(permits, p.GetPermits())
		takes = max(takes, time.Duration(p.GetTakes()))
		if since := time.Duration(p.GetSinceStart()); p.SinceStart != nil && (idle < 0 || since < idle) {
			idle = since
		}
	}
	if idle < 0 {
		idle = r.uptime
	}
	const maxRemaining = 100 * 365 * 24 * time.Hour
	gap := max(interval, max(takes, min(idle, queued.Oldest))/time.Duration(permits)) // the running calls have already taken that long
	remaining := float64(w.Waiting()) * float64(gap)
	if groupPlaces := paces[0].GetGroupPermits(); groupPlaces > 0 && len(w.Groups) > 0 { // the largest group may need longer
		remaining = max(remaining, float64(w.Groups[0].Waiting)*float64(takes)/float64(groupPlaces))
	}
	w.Remaining = time.Duration(min(remaining, float64(maxRemaining)))
	w.Stalled = max(min(idle-max(interval, takes), queued.Oldest), 0)
}
