package outbox

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/ledger"
)

// This file gets a member's claims for permits decided. A permit is the right to run one call of a limited method, and a claim is granted
// by a write of the stored ledger. The member sends all its pending claims in one update, through the leader if it can.

// A route is a way to get an update into the ledger.
type route uint8

const (
	viaPromptLeader route = iota // the member gives up as soon as the leader is slow
	viaOwnWriter                 // the member writes the ledger itself
	viaSlowLeader                // it waits longer, because the leader writes so often that the member's own writes keep coming second
)

// decideClaims decides the claims that have been made. It tries the routes in order.
func (s *memberPermits) decideClaims(ctx context.Context) {
	s.mu.Lock()
	pending := slices.DeleteFunc(s.claims, func(pm *permit) bool { return pm.freed })
	first := viaOwnWriter
	s.claims = nil
	s.claimTimedOut = false
	if s.link == promptLink {
		first = viaPromptLeader
	}
	s.mu.Unlock()
	if len(pending) == 0 {
		return
	}

	began := time.Now()
	err := s.sendClaims(ctx, pending, first)
	if err != nil && !errors.Is(err, errLeaveToLeader) {
		err = s.sendClaims(ctx, pending, viaOwnWriter)
		if errors.Is(err, errOutdated) && !errors.Is(err, errLeaveToLeader) { // a report has overtaken the claims, so renumber them
			err = s.sendClaims(ctx, pending, viaOwnWriter)
		}
	}

	if errors.Is(err, errLeaveToLeader) {
		err = s.sendClaims(ctx, pending, viaSlowLeader)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.claimTimedOut = false
	for _, pm := range pending {
		if err != nil {
			pm.err = err
		} else if pm.err == nil {
			s.lastGrantTime = time.Since(began)
		}
		close(pm.decided)
	}
	time.AfterFunc(unusedClaimTTL, func() { s.freeUntaken(pending) })
}

// sendClaims sends one update with the given claims. Unless it fails, it sets the result of each.
func (s *memberPermits) sendClaims(ctx context.Context, pending []*permit, via route) error {
	claims := make([]ledger.Claim, len(pending))
	for i, pm := range pending {
		claims[i] = pm.Claim
	}

	s.mu.Lock()
	n := s.newNotice(s.holder.Claim(claims), nil)
	leader := s.remoteLeader()
	var reply *actor.Future
	viaLeader := via != viaOwnWriter && leader != nil
	switch {
	case viaLeader && via == viaSlowLeader:
		reply = s.node.System().RequestFuture(leader, n.toProto(s.name), slowLeaderTimeout)
	case viaLeader:
		timeout := leaderTimeout + max(s.expectedStoreTime(), leaderWrites*s.ledgerWriter.saveTime())
		reply = s.node.System().RequestFuture(leader, n.toProto(s.name), timeout)
	default:
		reply = s.node.System().NewFuture(0)
		s.ledgerWriter.submit(n, func(grants []ledger.Grant, err error) {
			if err != nil {
				reply.Fail(err)
			} else {
				reply.Complete(grantsToProto(grants))
			}
		})
	}
	s.mu.Unlock()
	grants, err := s.awaitGrants(ctx, reply)
	s.mu.Lock()
	defer s.mu.Unlock()
	if viaLeader && err != nil {
		s.link = slowLink
	}
	if !s.holder.Settle(n.Serial, stillWanted(grants, pending)) {
		return errors.Join(err, errNoResult)
	}

	started := s.applyGrants(pending, grants)
	leaderKnows := viaLeader || leader == nil
	someUnused := len(started) < len(pending) // an earlier report may have counted them as held
	if !leaderKnows || someUnused {
		s.report(started...)
	}
	return nil
}

// expectedStoreTime returns how long a healthy leader may need the store for a claim, judging by the calls of this member's activations.
func (s *memberPermits) expectedStoreTime() time.Duration {
	return min(leaderWrites*s.backend.Latency(), slowLeaderTimeout)
}

// stillWanted returns grants without those of the claims that have been given up, so that the ledger can take back their start.
// The caller must hold memberPermits.mu.
func stillWanted(grants []ledger.Grant, pending []*permit) []ledger.Grant {
	wanted := slices.Clone(grants)
	for i := range min(len(wanted), len(pending)) {
		wanted[i].OK = wanted[i].OK && !pending[i].freed
	}
	return wanted
}

// applyGrants sets the result of each claim, and returns the IDs of the calls that now hold a permit. The caller must hold s.mu.
func (s *memberPermits) applyGrants(pending []*permit, grants []ledger.Grant) (started []string) {
	for i, pm := range pending {
		pm.startAt = time.Now().Add(grants[i].Wait)
		switch {
		case !grants[i].OK:
			s.refusedAt = time.Now()
			pm.err = errNoRoom
		case !pm.freed:
			s.held[pm] = true
			s.lastStart = laterOf(s.lastStart, pm.startAt)
			started = append(started, pm.ID)
			if !pm.Invited {
				s.unqueued++
			}
		}
	}
	return started
}

// awaitGrants waits for the reply to an update.
func (s *memberPermits) awaitGrants(ctx context.Context, reply *actor.Future) ([]ledger.Grant, error) {
	result, err := reply.Wait(ctx)
	m, _ := result.(*statepb.Grants)
	return grantsFromProto(m), err
}
