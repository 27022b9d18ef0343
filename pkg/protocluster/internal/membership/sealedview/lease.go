package sealedview

import (
	"slices"
	"time"
)

// This file has a member's side of its lease:
//
//  1. The member sends a numbered renewal to the voters, and records when.
//  2. Each voter replies with a grant, which counts from that moment, however late it arrives.
//  3. The member serves while the grants of a majority are unexpired.
//
// A voter counts from when the renewal arrived, which is later, so the member always stops first. The voter's side is in voter.go.

// renewal records a sent Renew.
type renewal struct {
	seq uint64
	at  time.Duration
}

// recordRenewal numbers the renewal that is about to be sent, and records the time.
func (rn *renewer) recordRenewal() {
	rn.seq++
	*rn.recent(rn.seq) = renewal{seq: rn.seq, at: rn.now}
}

// recent returns the entry of renewal number seq, which a later renewal may have overwritten.
func (rn *renewer) recent(seq uint64) *renewal { return &rn.sent[seq%uint64(len(rn.sent))] }

// onGrant handles a voter's reply to a renewal.
func (rn *renewer) onGrant(voter string, g Grant) {
	request := *rn.recent(g.Seq)
	unknownRequest := g.Seq == 0 || request.seq != g.Seq
	otherView := g.View != rn.view.Stamp && rn.params.enforces(sameView)
	if unknownRequest || otherView {
		return
	}
	if !rn.params.enforces(fromSending) { // only in the test that shows why this rule is needed
		request.at = rn.now
	}

	if g.Granted {
		rn.lease.Grant(voter, request.at)
	}
	rn.learnFrom(g, request.at)
}

// Serves reports whether the node's activations may handle messages at now.
func (n *Node) Serves(now time.Duration) bool { return now < n.Until() }

// Until returns when Serves will become false unless the lease is renewed. A lease from an earlier
// view lasts to its end, as it would if the node had not heard of the installed view.
func (n *Node) Until() time.Duration {
	if n.retired() {
		return never
	}
	return max(n.lease.expiry(), n.lease.carried())
}

// Lease is a member's right to serve, as granted in one view. It requires unexpired grants from a
// majority of the view's voters, a recent confirmation that the store still holds the
// view, and a sealed view. A view is sealed when so many voters have left its predecessor
// that no lease can be granted there, or in any other successor of it.
type Lease struct {
	voters []string
	sent   []time.Duration // per voter, when its latest granted request was sent

	// These guard against a second view in use at the same time. The methods in leaseholder.go set them.
	sealed    time.Duration // when the view became known to be sealed, or maxTime
	confirmed time.Duration // the store held the view, without an override, at or after this time
	floor     time.Duration // older confirmations do not count unless another member vouches for them
	vouched   time.Duration // another member had a lease at or after this time
	doubt     time.Duration // the store held something else after this time, or maxTime
}

// newLease returns the lease for a newly installed view. It is not valid yet, because
// grants do not carry over between views.
func newLease(v *View) Lease {
	l := Lease{voters: v.Voters(), confirmed: never, floor: never, vouched: never, sealed: maxTime, doubt: maxTime}
	l.sent = make([]time.Duration, len(l.voters))
	for i := range l.sent {
		l.sent[i] = never
	}
	return l
}

// Grant records a voter's grant of a request that was sent at the given time.
func (l *Lease) Grant(voter string, sent time.Duration) {
	if i := slices.Index(l.voters, voter); i >= 0 {
		l.sent[i] = max(l.sent[i], sent)
	}
}

// Voted returns when the unexpired grants cease to be a majority.
func (l *Lease) Voted(p *Params) time.Duration {
	quorum := Quorum(len(l.voters))
	if !p.enforces(majority) && quorum > 1 {
		quorum--
	}
	if quorum > len(l.sent) {
		return never
	}

	var buffer [maxMonitors + 1]time.Duration // avoids an allocation
	n := copy(buffer[:], l.sent)
	slices.Sort(buffer[:n])
	oldestNeeded := buffer[n-quorum]
	return oldestNeeded + p.Term()
}

// Until returns when the lease expires unless it is renewed. That is Voted, unless the view itself is in question.
func (l *Lease) Until(p *Params) time.Duration {
	until := l.Voted(p)
	if !l.Sealed() && p.enforces(sealing) { // the previous view may still be in use
		return never
	}
	if p.enforces(settling) { // the store may have lost the view, and another cluster may start
		if max(l.confirmed, l.vouched) < l.floor {
			return never
		}
		until = min(until, l.doubt+p.Term())
	}
	if p.enforces(freshness) { // another node may be overriding the view
		until = min(until, l.confirmed+p.Fresh())
	}
	return until
}
