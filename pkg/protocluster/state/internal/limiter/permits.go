package limiter

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// This file keeps count of the permits that this member holds for one method. The member reports each change to the leader, and repeats
// its count regularly. If the leader is slow, the member writes the semaphore itself.

const (
	// leaderTimeout is how long the leader has to acknowledge an update. For a claim it also has the time of leaderWrites of the
	// member's store calls. If it takes longer, because of its link or its access to the store, the member writes the semaphore itself.
	leaderTimeout = 250 * time.Millisecond
	leaderWrites  = 4
	// A member repeats its count every minReportEvery, which repairs any lost update. While it holds nothing, that interval doubles up
	// to maxReportEvery.
	minReportEvery = time.Second
	maxReportEvery = 30 * time.Second
	// slowLeaderTimeout is how long a member waits for a slow leader, once it has failed to write the semaphore itself.
	slowLeaderTimeout = 3 * time.Second
)

var errNoResult = errors.New("state: the claim for a place has no result")

// Permits holds the permits of one method on one member. The inboxes of that member claim them. It is safe for concurrent use.
type Permits struct {
	*method

	wake            chan struct{} // signals that there are claims to send
	viewChanged     chan struct{} // signals that the view has changed
	overdueWarnings logs.Throttle
	methodIsAsync   atomic.Bool // an attempt has let its receiver handle other calls meanwhile, as grain.Await does

	mu            sync.Mutex // also held while sending an update, so that they arrive in order
	count         semaphore.MemberCount
	held          map[*Permit]bool   // invariant: count has exactly these
	claims        []*Permit          // for the next update
	claimedAhead  map[string]*Permit // the claims that no attempt has taken yet, by ID
	unqueued      int                // the permits in held that were claimed without an offer
	link          leaderLink
	refusedAt     time.Time     // when a claim was last refused
	claimTimedOut bool          // a receiver has stopped waiting for the claims that are being decided
	lastGrantTime time.Duration // how long the last decision that granted a claim took
	callTiming
}

// A callTiming describes the recent calls of a method. Each field is zero if it is unknown.
type callTiming struct {
	lastStart    time.Time     // the last start on any member, as far as this one knows
	meanDuration time.Duration // the mean of about the last eight attempts that were not interrupted
	meanSuccess  time.Duration // likewise, of those that have succeeded
}

// A leaderLink is what a member knows of the leader.
type leaderLink uint8

const (
	promptLink leaderLink = iota // it writes the semaphore for this member
	slowLink                     // it is too slow for that, but its queue runner needs to hear of this member's permits
)

func newPermits(m *method) *Permits {
	return &Permits{method: m, wake: make(chan struct{}, 1), viewChanged: make(chan struct{}, 1), held: make(map[*Permit]bool),
		claimedAhead: make(map[string]*Permit)}
}

// IsAsync reports whether an attempt at the method has let its receiver handle other calls meanwhile, as grain.Await does.
func (mp *Permits) IsAsync() bool { return mp.methodIsAsync.Load() }

// HasRate reports whether the method's limit has a number of starts per second.
func (mp *Permits) HasRate() bool { return mp.limit.PerSecond != 0 }

// ReportStillRunning tells the leader that a call whose offer it has repeated already has a permit.
func (mp *Permits) ReportStillRunning(id string) {
	mp.mu.Lock()
	defer mp.mu.Unlock()
	mp.report(id)
}

// AnnounceQueued tells the leader of calls in the queue.
func (mp *Permits) AnnounceQueued(queued *statepb.Queued) {
	mp.mu.Lock()
	defer mp.mu.Unlock()
	if leader := mp.remoteLeader(); leader == nil {
		mp.queueRunner.handleQueued(queued)
	} else {
		_ = mp.node.System().TrySend(leader, statepb.NewQueuedReport(queued))
	}
}

func (mp *Permits) noteStart(at time.Time) {
	mp.mu.Lock()
	defer mp.mu.Unlock()
	mp.lastStart = timers.Later(mp.lastStart, at)
}

// timing returns what this member knows of the method's recent calls.
func (mp *Permits) timing() callTiming {
	mp.mu.Lock()
	defer mp.mu.Unlock()
	return mp.callTiming
}

// runningMean adds a sample to a mean of about the last eight, which is zero if there has been none.
func runningMean(mean, sample time.Duration) time.Duration {
	if mean == 0 {
		return sample
	}
	return mean + (sample-mean)/8
}

// newUpdate adds this member's ID, view and limit to u. The caller must hold mp.mu.
func (mp *Permits) newUpdate(u semaphore.Update, started []string) permitUpdate {
	view := mp.node.View() // read before the ID, so that a member which has just been renamed is not taken to have left
	u.Member = mp.node.System().ID()
	u.Limit = mp.limit
	u.StartedUnqueued = mp.unqueued
	if inspect.Of(mp.node).Sealed.Load() != nil {
		u.Epoch = view.Epoch
	}
	if len(u.Claims) == 0 {
		for _, c := range mp.count.OpenClaims() {
			started = append(started, c.ID)
		}
	}
	return permitUpdate{Update: u, startedIDs: started, isAsync: mp.methodIsAsync.Load()}
}

// report tells the leader what this member holds, including the calls with the given IDs. The caller must hold mp.mu.
func (mp *Permits) report(started ...string) {
	n := mp.newUpdate(mp.count.Report(), started)
	leader := mp.remoteLeader()
	if leader != nil {
		_ = mp.node.System().TrySend(leader, n.toProto(mp.name)) // the next repeatReport repairs a loss
	}
	if writesItself := leader == nil || mp.link != promptLink; writesItself {
		n.saveNow = !mp.isLeader()
		mp.semaphoreWriter.submit(n, nil)
	}
}

// remoteLeader returns the PID of the leader's limiter if that is another member's, and otherwise nil.
func (mp *Permits) remoteLeader() *actor.PID {
	if leader := mp.leader(); leader != nil && leader.Address != mp.node.System().Address() {
		return leader
	}
	return nil
}

// run decides the claims, one update at a time, and keeps the semaphore in step with the member, until ctx is done.
func (mp *Permits) run(ctx context.Context) {
	interval := minReportEvery
	timer := time.NewTimer(interval)
	defer timer.Stop()
	for {
		select {
		case <-mp.wake:
			mp.decideClaims(ctx)
			if interval > minReportEvery {
				interval = minReportEvery
				timer.Reset(interval)
			}
			continue
		case <-mp.viewChanged:
			interval = minReportEvery
		case <-timer.C:
			interval = min(2*interval, maxReportEvery)
		case <-ctx.Done():
			return
		}
		mp.repeatReport()
		if holdsAny := mp.checkHeld(); holdsAny {
			interval = minReportEvery
		}
		timer.Reset(interval)
	}
}

// repeatReport has the member's count stored, and finds out whether the leader is prompt.
func (mp *Permits) repeatReport() {
	mp.mu.Lock()
	n := mp.newUpdate(mp.count.Report(), nil)
	leader := mp.remoteLeader()
	n.saveNow = true
	if writesItself := leader == nil || mp.link != promptLink; writesItself {
		mp.semaphoreWriter.submit(n, nil)
	}
	if leader == nil {
		mp.link = promptLink
		mp.mu.Unlock()
		return
	}
	reply := mp.node.System().RequestFuture(leader, n.toProto(mp.name), leaderTimeout)
	mp.mu.Unlock()
	mp.node.System().Internal(hooks.Key{}).OnDone(reply, func(reply any, _ error) { mp.noteReply(reply) })
}

// noteReply records how the leader has answered. The reply is nil if it has not.
func (mp *Permits) noteReply(reply any) {
	mp.mu.Lock()
	defer mp.mu.Unlock()
	mp.link = slowLink
	if _, granted := reply.(*statepb.Grants); granted {
		mp.link = promptLink
	}
}

// checkHeld warns of an attempt that takes long, and frees the permits of dropped calls that may never leave the stash. It reports whether
// any permit was held.
func (mp *Permits) checkHeld() bool {
	mp.mu.Lock()
	held := slices.DeleteFunc(slices.Collect(maps.Keys(mp.held)), func(pm *Permit) bool { return pm.attempt == nil })
	mp.mu.Unlock()
	for _, pm := range held {
		p := pm.attempt
		ran := time.Since(pm.startAt)
		if p.IsAbandoned() {
			pm.Free()
		} else if ran > inspect.StuckAfter && mp.overdueWarnings.Allow(overdueAfter) {
			mp.node.System().Logger().Warn("state: a posted message is overdue; "+
				"it takes up a place in its method's limit until its handler has finished",
				"id", pm.ID, "to", p.To.String(), "method", mp.name, "ran", ran.Round(time.Second).String())
		}
	}
	return len(held) > 0
}
