package sealedview

import (
	"maps"
	"time"
)

// peerTable tracks the other members of the installed view: their roles, when they were
// last heard from, and which of them have exited.
type peerTable struct {
	*env

	byID      map[string]*peer
	others    []*peer // the same peers, in view order
	monitors  []*peer // the peers that are monitors
	rank      int     // this node's index in the view
	isMonitor bool    // this node is a monitor
	exits     exits
}

// peer is a node's state for another member of its view.
type peer struct {
	*Member
	lastHeard  time.Duration // when its last message arrived
	lastLeased time.Duration // when it last reported having a lease
	barrier    outgoing
	relay      outgoing // other members' barriers to relay to it

	chosen    bool          // it is a voter to ask in this round
	askedAt   time.Duration // when it last requested a grant
	pushedAt  time.Duration // when the installed view was last pushed to it
	behind    bool          // its last message named an older view, or a joiner has had none from it
	isMonitor bool
}

// install rebuilds the table for a newly installed view.
func (t *peerTable) install() {
	v, known := t.view, t.byID
	t.byID = make(map[string]*peer, len(v.Members))
	t.others, t.monitors = nil, nil
	for i := range v.Members {
		m := &v.Members[i]
		if m.ID == t.self {
			t.rank, t.isMonitor = i, i < maxMonitors
			continue
		}
		p := &peer{Member: m, lastHeard: t.now, lastLeased: t.now, askedAt: never, pushedAt: never, isMonitor: i < maxMonitors}
		if old, ok := known[m.ID]; ok {
			p.lastHeard = old.lastHeard
		}
		p.behind = known == nil && p.isMonitor // a monitor that is behind doesn't know a joiner, and ignores its renewal
		t.byID[m.ID] = p
		t.others = append(t.others, p)
		if p.isMonitor {
			t.monitors = append(t.monitors, p)
		}
	}
	maps.DeleteFunc(t.exits.ids, func(id string, _ bool) bool { return !v.concerns(id) })
}

// silent returns the time since p's last message, or maxTime if p has exited.
func (t *peerTable) silent(p *peer) time.Duration {
	if t.exits.ids[p.ID] {
		return maxTime
	}
	return t.now - p.lastHeard
}

// responsive reports whether p has been heard from within the failure detection timeout.
func (t *peerTable) responsive(p *peer) bool { return t.silent(p) < t.params.Suspect }

// staggerDelay returns how long this node defers to the responsive older members before it acts.
func (t *peerTable) staggerDelay() time.Duration {
	rank := 0
	for i := range t.view.Members[:t.view.index(t.self)] {
		if p := t.byID[t.view.Members[i].ID]; t.responsive(p) {
			rank++
		}
	}
	return time.Duration(rank) * t.config.Stagger
}

// nextSuspicion returns the next time at which a peer could become suspect.
func (t *peerTable) nextSuspicion() time.Duration {
	next := maxTime
	for _, p := range t.others {
		if due := p.lastHeard + t.params.Suspect; due > t.now {
			next = min(next, due)
		} else {
			next = min(next, t.now+t.params.Renew/10)
		}
	}
	return next
}
