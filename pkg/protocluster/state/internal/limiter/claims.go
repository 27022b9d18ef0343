package limiter

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// This file gets a member's claims decided. The member sends all of its pending claims in one update, through the leader if it can.

// A route is a way to get an update into the semaphore.
type route uint8

const (
	viaPromptLeader route = iota // the member gives up as soon as the leader is slow
	viaOwnWriter                 // the member writes the semaphore itself
	viaSlowLeader                // it waits longer, because the leader writes so often that the member's own writes keep coming second
)

// decideClaims decides the claims that have been made. It tries the routes in order.
func (mp *Permits) decideClaims(ctx context.Context) {
	mp.mu.Lock()
	pending := slices.DeleteFunc(mp.claims, func(pm *Permit) bool { return pm.freed })
	first := viaOwnWriter
	mp.claims = nil
	mp.claimTimedOut = false
	if mp.link == promptLink {
		first = viaPromptLeader
	}
	mp.mu.Unlock()
	if len(pending) == 0 {
		return
	}

	began := time.Now()
	err := mp.sendClaims(ctx, pending, first)
	if err != nil && !errors.Is(err, errLeaveToLeader) {
		err = mp.sendClaims(ctx, pending, viaOwnWriter)
		if errors.Is(err, errOutdated) && !errors.Is(err, errLeaveToLeader) { // a report has overtaken the claims, so renumber them
			err = mp.sendClaims(ctx, pending, viaOwnWriter)
		}
	}

	if errors.Is(err, errLeaveToLeader) {
		err = mp.sendClaims(ctx, pending, viaSlowLeader)
	}

	mp.mu.Lock()
	defer mp.mu.Unlock()
	mp.claimTimedOut = false
	for _, pm := range pending {
		if err != nil {
			pm.err = err
		} else if pm.err == nil {
			mp.lastGrantTime = time.Since(began)
		}
		close(pm.decided)
	}
	time.AfterFunc(unusedClaimTTL, func() { mp.freeUntaken(pending) })
}

// sendClaims sends one update with the given claims. Unless it fails, it sets the result of each.
func (mp *Permits) sendClaims(ctx context.Context, pending []*Permit, via route) error {
	claims := make([]semaphore.Claim, len(pending))
	for i, pm := range pending {
		claims[i] = pm.Claim
	}

	mp.mu.Lock()
	n := mp.newUpdate(mp.count.Claim(claims), nil)
	leader := mp.remoteLeader()
	var reply *actor.Future
	viaLeader := via != viaOwnWriter && leader != nil
	switch {
	case viaLeader && via == viaSlowLeader:
		reply = mp.node.System().RequestFuture(leader, n.toProto(mp.name), slowLeaderTimeout)
	case viaLeader:
		timeout := leaderTimeout + max(mp.expectedStoreTime(), leaderWrites*mp.semaphoreWriter.saveTime())
		reply = mp.node.System().RequestFuture(leader, n.toProto(mp.name), timeout)
	default:
		reply = mp.node.System().NewFuture(0)
		mp.semaphoreWriter.submit(n, func(grants []semaphore.Grant, err error) {
			if err != nil {
				reply.Fail(err)
			} else {
				reply.Complete(grantsToProto(grants))
			}
		})
	}
	mp.mu.Unlock()
	grants, err := mp.awaitGrants(ctx, reply)
	mp.mu.Lock()
	defer mp.mu.Unlock()
	if viaLeader && err != nil {
		mp.link = slowLink
	}
	if !mp.count.ApplyGrants(n.Serial, stillWanted(grants, pending)) {
		return errors.Join(err, errNoResult)
	}

	started := mp.applyGrants(pending, grants)
	leaderKnows := viaLeader || leader == nil
	someUnused := len(started) < len(pending) // an earlier report may have counted them as held
	if !leaderKnows || someUnused {
		mp.report(started...)
	}
	return nil
}

// expectedStoreTime returns how long a healthy leader may need the store for a claim, judging by the calls of this member's activations.
func (mp *Permits) expectedStoreTime() time.Duration {
	return min(leaderWrites*mp.backend.Latency(), slowLeaderTimeout)
}

// stillWanted returns grants without those of the claims that have been given up, so that the semaphore can take back their start.
// The caller must hold Permits.mu.
func stillWanted(grants []semaphore.Grant, pending []*Permit) []semaphore.Grant {
	wanted := slices.Clone(grants)
	for i := range min(len(wanted), len(pending)) {
		wanted[i].OK = wanted[i].OK && !pending[i].freed
	}
	return wanted
}

// applyGrants sets the result of each claim, and returns the IDs of the calls that now hold a permit. The caller must hold mp.mu.
func (mp *Permits) applyGrants(pending []*Permit, grants []semaphore.Grant) (started []string) {
	for i, pm := range pending {
		pm.startAt = time.Now().Add(grants[i].Wait)
		switch {
		case !grants[i].OK:
			mp.refusedAt = time.Now()
			pm.err = errNoRoom
		case !pm.freed:
			mp.held[pm] = true
			mp.lastStart = timers.Later(mp.lastStart, mp.now().Add(grants[i].Wait))
			started = append(started, pm.ID)
			if !pm.Offered {
				mp.unqueued++
			}
		}
	}
	return started
}

// awaitGrants waits for the reply to an update.
func (mp *Permits) awaitGrants(ctx context.Context, reply *actor.Future) ([]semaphore.Grant, error) {
	result, err := reply.Wait(ctx)
	m, _ := result.(*statepb.Grants)
	return grantsFromProto(m), err
}
