package limiter

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// This file follows one call's permit, from the claim until it is freed. Each claim costs a write of the semaphore, so a receiver may
// claim ahead for the calls that are about to begin, and these then share a write.

const (
	// An interrupted attempt keeps its permit until its canceled work has returned, but between minWindDown and maxWindDown.
	minWindDown = 100 * time.Millisecond
	maxWindDown = 10 * time.Second
	// queueAfterRefusalFor is how long after a refusal a member queues its calls without asking, which spares each call of a
	// backlog a claim.
	queueAfterRefusalFor = 100 * time.Millisecond
	// unusedClaimTTL is how long the result of a claim waits for its attempt to begin.
	unusedClaimTTL = 500 * time.Millisecond
	// claimTimeout is how long a receiver, which is blocked meanwhile, waits for the result of a claim. addClaim extends it by what
	// the store has recently needed, or else no call could start while the store is slow.
	claimTimeout = 750 * time.Millisecond
)

var errNoRoom = errors.New("state: the limit has no room")

// A Permit is a claim to run one call of a limited method, and once that is granted, the right to run it.
type Permit struct {
	semaphore.Claim

	owner    *Permits
	deadline time.Time     // see claimTimeout
	decided  chan struct{} // closed once the next two fields are set
	startAt  time.Time     // when the method's rate allows the call to begin
	err      error         // nil if the claim was granted

	// These are guarded by Permits.mu.
	attempt     *Attempt // nil until one has taken the claim
	runningWork int      // the goroutines of grain.Await that are running for it
	windingDown bool     // its attempt was interrupted, and it is freed once runningWork is zero
	freed       bool     // a grant that arrives afterward is given up at once
}

// An Attempt is an attempt at a call that needs a permit.
type Attempt struct {
	ID      string
	To      cluster.Identity
	Offered bool // the call is in the queue, and the leader has offered it a permit
	// IsAbandoned reports whether the attempt won't run again and yet may never end, so that its permit must be taken back. It must be
	// safe for concurrent use.
	IsAbandoned func() bool
}

// An Origin says how calls have come to claim permits.
type Origin uint8

// The origins of calls.
const (
	NewCalls     Origin = iota // they have not joined the queue
	OfferedCalls               // they are in the queue, and the leader has offered them a permit
)

// ClaimAhead claims permits for calls to a receiver that are about to begin, so that they share a write, and it overlaps other work.
func (mp *Permits) ClaimAhead(receiver string, origin Origin, ids ...string) {
	offered := origin == OfferedCalls
	key := mp.groupKey(receiver)
	mp.mu.Lock()
	defer mp.mu.Unlock()
	for _, id := range ids {
		if mp.claimedAhead[id] == nil && (offered || !mp.mustQueue()) {
			mp.claimedAhead[id] = mp.addClaim(semaphore.Claim{ID: id, GroupKey: key, Offered: offered})
		}
	}
}

// CancelClaimAhead gives up any claim that has been made ahead for a call.
func (mp *Permits) CancelClaimAhead(id string) {
	mp.mu.Lock()
	defer mp.mu.Unlock()
	if pm := mp.claimedAhead[id]; pm != nil {
		pm.freeLocked()
	}
}

// freeUntaken gives up those of the decided claims that no attempt has taken.
func (mp *Permits) freeUntaken(decided []*Permit) {
	mp.mu.Lock()
	defer mp.mu.Unlock()
	for _, pm := range decided {
		if pm.attempt == nil {
			pm.freeLocked()
		}
	}
}

// Claim returns a permit for p. The error is errNoRoom if p has to wait in the queue.
func (mp *Permits) Claim(p *Attempt) (*Permit, error) {
	key := mp.groupKey(p.To.Identity)
	mp.mu.Lock()
	pm := mp.claimedAhead[p.ID]
	if pm != nil && (pm.Offered != p.Offered || pm.isStale()) {
		pm.freeLocked()
	}
	if pm == nil || pm.freed {
		pm = mp.addClaim(semaphore.Claim{ID: p.ID, GroupKey: key, Offered: p.Offered})
	}

	delete(mp.claimedAhead, p.ID)
	pm.attempt = p
	mp.mu.Unlock()
	select {
	case <-pm.decided:
		return pm, pm.err
	case <-mp.stopped:
		return nil, actor.ErrStopped
	case <-time.After(time.Until(pm.deadline)):
	}

	mp.mu.Lock()
	defer mp.mu.Unlock()
	if pm.isDecided() {
		return pm, pm.err
	}
	mp.claimTimedOut = true
	pm.freeLocked()
	return nil, errNoRoom
}

// mustQueue reports whether a call without an offer joins the queue instead of claiming. The caller must hold mp.mu.
func (mp *Permits) mustQueue() bool {
	return mp.claimTimedOut || time.Since(mp.refusedAt) < queueAfterRefusalFor
}

// groupKey returns the key under which the semaphore counts the calls to receiver, which is empty unless groups have a limit.
func (mp *Permits) groupKey(receiver string) string {
	if mp.groupOf == nil {
		return ""
	}
	return mp.limit.GroupKey(mp.groupOf(receiver))
}

// addClaim adds a claim to the next update. The caller must hold mp.mu.
func (mp *Permits) addClaim(c semaphore.Claim) *Permit {
	timeout := claimTimeout + max(mp.expectedStoreTime(), 2*mp.lastGrantTime)
	pm := &Permit{Claim: c, owner: mp, deadline: time.Now().Add(timeout), decided: make(chan struct{})}
	if !c.Offered && mp.mustQueue() {
		pm.err = errNoRoom
		close(pm.decided)
		return pm
	}
	mp.claims = append(mp.claims, pm)
	signal(mp.wake)
	return pm
}

// isStale reports whether pm should have expired. If the process has been frozen, the view may have dropped its member meanwhile.
func (pm *Permit) isStale() bool { return pm.isDecided() && time.Since(pm.startAt) > unusedClaimTTL }

func (pm *Permit) isDecided() bool {
	select {
	case <-pm.decided:
		return true
	default:
		return false
	}
}

// SleepUntilStart waits until the call may start. It returns false if ctx is done by then.
func (pm *Permit) SleepUntilStart(ctx context.Context) bool {
	if wait := time.Until(pm.startAt); wait > 0 {
		background.Sleep(ctx, wait)
	}
	return ctx.Err() == nil
}

// Free gives up the permit or the claim, unless that has been done. Any goroutine may call it.
func (pm *Permit) Free() {
	pm.owner.mu.Lock()
	defer pm.owner.mu.Unlock()
	pm.freeLocked()
}

func (pm *Permit) freeLocked() {
	mp := pm.owner
	pm.freed = true
	if mp.claimedAhead[pm.ID] == pm {
		delete(mp.claimedAhead, pm.ID)
	}
	if mp.held[pm] {
		delete(mp.held, pm)
		mp.count.Free(pm.GroupKey)
		if !pm.Offered {
			mp.unqueued--
		}
		mp.report()
	}
}

// End gives up the permit of an attempt that has ended.
func (pm *Permit) End(interrupted bool) {
	if interrupted {
		time.AfterFunc(minWindDown, func() { pm.updateAndFreeIfDone(func() { pm.windingDown = true }) })
		time.AfterFunc(maxWindDown, pm.Free)
		return
	}
	mp := pm.owner
	took := time.Since(pm.startAt)
	mp.mu.Lock()
	defer mp.mu.Unlock()
	mp.meanDuration = runningMean(mp.meanDuration, took)
	pm.freeLocked()
}

// updateAndFreeIfDone calls change, and then frees pm if it has wound down.
func (pm *Permit) updateAndFreeIfDone(change func()) {
	pm.owner.mu.Lock()
	defer pm.owner.mu.Unlock()
	change()
	if pm.windingDown && pm.runningWork == 0 {
		pm.freeLocked()
	}
}

// NoteAsync tells the leader, the first time, that a call of this method can let its receiver handle other calls meanwhile.
func (pm *Permit) NoteAsync() {
	mp := pm.owner
	mp.mu.Lock()
	defer mp.mu.Unlock()
	if !mp.methodIsAsync.Swap(true) {
		mp.report()
	}
}

// StartAt returns when the method's rate allows the call to begin.
func (pm *Permit) StartAt() time.Time { return pm.startAt }

// AddWork counts the goroutines that grain.Await starts and ends for the attempt. An interrupted attempt keeps its permit until they
// have returned.
func (pm *Permit) AddWork(delta int) {
	pm.updateAndFreeIfDone(func() { pm.runningWork += delta })
}

// NoteSuccess records that the attempt has succeeded.
func (pm *Permit) NoteSuccess() {
	mp := pm.owner
	mp.mu.Lock()
	defer mp.mu.Unlock()
	mp.meanSuccess = runningMean(mp.meanSuccess, time.Since(pm.startAt))
}
