package outbox

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/ledger"
)

// A notice is an update, with what else the member tells the leader. See statepb.Places for its fields.
type notice struct {
	ledger.Update

	started       []string
	awaits, flush bool
}

func (n notice) message(method string) *statepb.Census {
	m := &statepb.Places{Method: method, Member: n.Member, Epoch: n.Epoch, Serial: n.Serial, Used: n.Used, Held: make(map[string]int64),
		InProgress: int64(n.Limit.InProgress), PerSecond: n.Limit.PerSecond, PerGroup: int64(n.Limit.PerGroup),
		Started: n.started, Awaits: n.awaits, Flush: n.flush, Unqueued: int64(n.Unqueued)}
	for key, places := range n.Places {
		m.Held[key] = int64(places)
	}
	for _, c := range n.Claims {
		m.Claims = append(m.Claims, &statepb.Places_Claim{Id: c.ID, Key: c.Key, Invited: c.Invited})
	}
	return &statepb.Census{Places: m}
}

func noticeOf(m *statepb.Places) notice {
	n := notice{Member: m.GetMember(), Used: m.GetUsed(),
		started: m.GetStarted(), awaits: m.GetAwaits(), flush: m.GetFlush()}
	n.Holding = ledger.Holding{Epoch: m.GetEpoch(), Serial: m.GetSerial(), Places: make(ledger.Share), Unqueued: int(m.GetUnqueued()),
		Limit: ledger.Limit{InProgress: int(m.GetInProgress()), PerSecond: m.GetPerSecond(), PerGroup: int(m.GetPerGroup())}}
	for key, places := range m.GetHeld() {
		n.Places[key] = int(places)
	}
	for _, c := range m.GetClaims() {
		n.Claims = append(n.Claims, ledger.Claim{ID: c.GetId(), Key: c.GetKey(), Invited: c.GetInvited()})
	}
	return n
}

func grantsMessage(grants []ledger.Grant) *statepb.Grants {
	m := &statepb.Grants{Waits: slices.Repeat([]int64{-1}, len(grants))}
	for i, g := range grants {
		if g.OK {
			m.Waits[i] = int64(g.Wait)
		}
	}
	return m
}

func grantsOf(m *statepb.Grants) (grants []ledger.Grant) {
	for _, wait := range m.GetWaits() {
		grants = append(grants, ledger.Grant{OK: wait >= 0, Wait: time.Duration(max(wait, 0))})
	}
	return grants
}
