package outbox

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/ledger"
)

// This file keeps count of the permits that this member holds in one method's limit, where a permit is the right to run one call. The
// stored ledger has the counts of all members. Normally the kind's leader writes it, so the member reports each change to the
// leader, and repeats its count regularly. If the leader is slow, the member writes the ledger itself.

const (
	// leaderTimeout is how long the leader has to acknowledge an update. For a claim it also has the time of leaderWrites of the
	// member's store calls. If it takes longer, because of its link or its access to the store, the member writes the ledger itself.
	leaderTimeout = 250 * time.Millisecond
	leaderWrites  = 4
	// A member repeats its count every minReportEvery, which repairs any lost update. While it holds nothing, that interval doubles up
	// to maxReportEvery.
	minReportEvery, maxReportEvery = time.Second, 30 * time.Second
	// slowLeaderTimeout is how long a member waits for a slow leader, once it has failed to write the ledger itself.
	slowLeaderTimeout = 3 * time.Second
)

var errNoResult = errors.New("state: the claim for a place has no result")

// memberPermits holds the permits of one method on one member. It is safe for concurrent use.
type memberPermits struct {
	*method

	wake            chan struct{} // signals that there are claims to send
	viewChanged     chan struct{} // signals that the view has changed
	overdueWarnings logs.Throttle
	methodIsAsync   atomic.Bool // an attempt has let its receiver go on with other calls, as grain.Await does

	mu            sync.Mutex // also held while sending an update, so that they arrive in order
	holder        ledger.Holder
	held          map[*permit]bool   // invariant: holder counts exactly these
	claims        []*permit          // for the next update
	claimedAhead  map[string]*permit // the claims that no attempt has taken yet, by ID
	unqueued      int                // the permits in held that were not invited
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
	promptLink leaderLink = iota // it writes the ledger for this member
	slowLink                     // it is too slow for that, but its inviter needs to hear of this member's permits
)

func newMemberPermits(m *method) *memberPermits {
	return &memberPermits{method: m, wake: make(chan struct{}, 1), viewChanged: make(chan struct{}, 1), held: make(map[*permit]bool),
		claimedAhead: make(map[string]*permit)}
}

// reportStillRunning tells the leader that a call which it has invited again already has a permit.
func (s *memberPermits) reportStillRunning(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.report(id)
}

// announceQueued tells the leader of calls in the queue.
func (s *memberPermits) announceQueued(queued *statepb.Queued) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if leader := s.remoteLeader(); leader == nil {
		s.inviter.handleQueued(queued)
	} else {
		_ = s.node.System().TrySend(leader, &statepb.Census{Queued: queued})
	}
}

func (s *memberPermits) noteStart(at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastStart = laterOf(s.lastStart, at)
}

// timing returns what this member knows of the method's recent calls.
func (s *memberPermits) timing() callTiming {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.callTiming
}

// noteSuccess records that the attempt in pl has succeeded.
func (s *memberPermits) noteSuccess(pm *permit) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.meanSuccess = runningMean(s.meanSuccess, time.Since(pm.startAt))
}

// runningMean adds a sample to a mean of about the last eight, which is zero if there has been none.
func runningMean(mean, sample time.Duration) time.Duration {
	if mean == 0 {
		return sample
	}
	return mean + (sample-mean)/8
}

// newNotice adds this member's ID, view and limit to u. The caller must hold s.mu.
func (s *memberPermits) newNotice(u ledger.Update, started []string) permitNotice {
	view := s.node.View() // read before the ID, so that a member which has just been renamed is not taken to have left
	u.Member = s.node.System().ID()
	u.Limit = s.limit
	u.StartedUnqueued = s.unqueued
	if inspect.Of(s.node).Sealed.Load() != nil {
		u.Epoch = view.Epoch
	}
	if len(u.Claims) == 0 {
		for _, c := range s.holder.OpenClaims() {
			started = append(started, c.ID)
		}
	}
	return permitNotice{Update: u, startedIDs: started, isAsync: s.methodIsAsync.Load()}
}

// report tells the leader what this member holds, including the calls with the given IDs. The caller must hold s.mu.
func (s *memberPermits) report(started ...string) {
	n := s.newNotice(s.holder.Report(), started)
	leader := s.remoteLeader()
	if leader != nil {
		_ = s.node.System().TrySend(leader, n.toProto(s.name)) // the next repeatReport repairs a loss
	}
	if writesItself := leader == nil || s.link != promptLink; writesItself {
		n.saveNow = !s.isLeader()
		s.ledgerWriter.submit(n, nil)
	}
}

// remoteLeader returns the PID of the leader's dispatcher if that is another member's, and otherwise nil.
func (s *memberPermits) remoteLeader() *actor.PID {
	if leader := s.leader(); leader != nil && leader.Address != s.node.System().Address() {
		return leader
	}
	return nil
}

// run decides the claims, one update at a time, and keeps the ledger in step with the member, until ctx is done.
func (s *memberPermits) run(ctx context.Context) {
	interval := minReportEvery
	timer := time.NewTimer(interval)
	defer timer.Stop()
	for {
		select {
		case <-s.wake:
			s.decideClaims(ctx)
			if interval > minReportEvery {
				interval = minReportEvery
				timer.Reset(interval)
			}
			continue
		case <-s.viewChanged:
			interval = minReportEvery
		case <-timer.C:
			interval = min(2*interval, maxReportEvery)
		case <-ctx.Done():
			return
		}
		s.repeatReport()
		if holdsAny := s.checkHeld(); holdsAny {
			interval = minReportEvery
		}
		timer.Reset(interval)
	}
}

// repeatReport has the member's count stored, and finds out whether the leader is prompt.
func (s *memberPermits) repeatReport() {
	s.mu.Lock()
	n := s.newNotice(s.holder.Report(), nil)
	leader := s.remoteLeader()
	n.saveNow = true
	if writesItself := leader == nil || s.link != promptLink; writesItself {
		s.ledgerWriter.submit(n, nil)
	}
	if leader == nil {
		s.link = promptLink
		s.mu.Unlock()
		return
	}
	reply := s.node.System().RequestFuture(leader, n.toProto(s.name), leaderTimeout)
	s.mu.Unlock()
	s.node.System().Internal(bridge.Key{}).OnDone(reply, func(reply any, _ error) { s.noteReply(reply) })
}

// noteReply records how the leader has answered. The reply is nil if it has not.
func (s *memberPermits) noteReply(reply any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.link = slowLink
	if _, granted := reply.(*statepb.Grants); granted {
		s.link = promptLink
	}
}

// checkHeld warns of an attempt that takes long, and frees the permits of dropped calls that may never leave the stash. It reports whether
// any permit was held.
func (s *memberPermits) checkHeld() bool {
	s.mu.Lock()
	held := slices.DeleteFunc(slices.Collect(maps.Keys(s.held)), func(pm *permit) bool { return pm.attempt == nil })
	s.mu.Unlock()
	for _, pm := range held {
		p := pm.attempt
		ran := time.Since(pm.startAt)
		if droppedInStash := p.Interrupted() && p.stashed.Load(); droppedInStash {
			pm.free()
		} else if ran > inspect.StuckAfter && s.overdueWarnings.Allow(overdueAfter) {
			s.node.System().Logger().Warn("state: a posted message is overdue; "+
				"it takes up a place in its method's limit until its handler has finished",
				"id", pm.ID, "to", p.To.String(), "method", s.name, "ran", ran.Round(time.Second).String())
		}
	}
	return len(held) > 0
}
