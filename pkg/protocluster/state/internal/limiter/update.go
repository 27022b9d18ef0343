package limiter

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// This file converts a member's updates, and the leader's grants, to and from their wire format.

// A permitUpdate is a member's update for the semaphore, with what else the member tells the leader.
type permitUpdate struct {
	semaphore.Update

	startedIDs []string // the IDs of the calls that the update newly counts, so that the leader stops keeping room for them
	isAsync    bool     // the receiver handles other calls while an attempt is waiting, as with grain.Await
	saveNow    bool     // the update must be stored even if it has no claims
}

// refusedClaim stands for a refusal in statepb.Grants, which otherwise has the nanoseconds until each call may start.
const refusedClaim = -1

// toProto returns the message that carries n to the leader.
func (n permitUpdate) toProto(method string) *statepb.Census {
	m := &statepb.Places{
		Method: method, Member: n.Member, Epoch: n.Epoch, Serial: n.Serial, Used: n.LastUsedSerial,
		Held: make(map[string]int64), Unqueued: int64(n.StartedUnqueued),
		InProgress: int64(n.Limit.InProgress), PerSecond: n.Limit.PerSecond, PerGroup: int64(n.Limit.PerGroup),
		Started: n.startedIDs, Awaits: n.isAsync, Flush: n.saveNow,
	}
	for group, count := range n.Permits {
		m.Held[group] = int64(count)
	}
	for _, c := range n.Claims {
		m.Claims = append(m.Claims, &statepb.Places_Claim{Id: c.ID, Key: c.GroupKey, Offered: c.Offered})
	}
	return statepb.NewPermitUpdate(m)
}

func updateFromProto(m *statepb.Places) permitUpdate {
	n := permitUpdate{
		Member: m.GetMember(), Epoch: m.GetEpoch(), Serial: m.GetSerial(), LastUsedSerial: m.GetUsed(),
		Permits: make(semaphore.PermitCounts), StartedUnqueued: int(m.GetUnqueued()),
		Limit:      semaphore.Limit{InProgress: int(m.GetInProgress()), PerSecond: m.GetPerSecond(), PerGroup: int(m.GetPerGroup())},
		startedIDs: m.GetStarted(), isAsync: m.GetAwaits(), saveNow: m.GetFlush(),
	}
	for group, count := range m.GetHeld() {
		n.Permits[group] = int(count)
	}
	for _, c := range m.GetClaims() {
		n.Claims = append(n.Claims, semaphore.Claim{ID: c.GetId(), GroupKey: c.GetKey(), Offered: c.GetOffered()})
	}
	return n
}

func grantsToProto(grants []semaphore.Grant) *statepb.Grants {
	m := &statepb.Grants{Waits: slices.Repeat([]int64{refusedClaim}, len(grants))}
	for i, g := range grants {
		if g.OK {
			m.Waits[i] = int64(g.Wait)
		}
	}
	return m
}

func grantsFromProto(m *statepb.Grants) (grants []semaphore.Grant) {
	for _, wait := range m.GetWaits() {
		grants = append(grants, semaphore.Grant{OK: wait > refusedClaim, Wait: time.Duration(max(wait, 0))})
	}
	return grants
}
