package semaphore

import (
	"maps"
	"time"
)

// This file has the stored record of a method's limit, and decides the claims against it. A permit is the right to run one call, and
// a start is the time at which a call may begin under the method's rate. doc.go explains why the limit holds.

const (
	// MaxWait is how far ahead an invited call may claim its start, which spreads out the receivers that claim at the same moment.
	MaxWait = time.Second
	// CatchUp is how far the starts may fall behind their rate, because of a late timer or a slow write, and still make up for it.
	CatchUp = 50 * time.Millisecond
	// maxSkew is how far ahead of a member's clock a ledger's may be. Beyond that, one of them is wrong.
	maxSkew = time.Minute
)

// A Ledger is the stored record of one method's permits. The zero value is empty. Its JSON is a stored format.
type Ledger struct {
	Members map[string]Holding `json:"members,omitempty"` // by member ID
	Waiting bool               `json:"waiting,omitempty"` // calls are queued, so only invited ones may claim

	LastStart   time.Time   `json:"lastStart,omitzero"` // of the last call that was granted a permit
	StartRefund StartRefund `json:"refund,omitzero"`    // how to undo LastStart
	Clock       time.Time   `json:"clock,omitzero"`     // when it was written

	LastLoss Loss `json:"lost,omitzero"` // tells the leader to leave room for those calls
}

// A Loss is the departure of members with calls that had started without joining the queue.
type Loss struct {
	Calls int       `json:"calls"`
	At    time.Time `json:"at"`
}

// A Holding is what one member holds.
type Holding struct {
	Epoch   uint64       `json:"epoch"`  // of an agreed view that has the member, or zero if views are not agreed
	Serial  uint64       `json:"serial"` // of the update that this results from
	Limit   Limit        `json:"limit"`  // the member's own, which may differ during a deploy
	Permits PermitCounts `json:"places,omitempty"`
	// StartedUnqueued is the number of those permits whose calls have started without joining the queue. It affects only the order.
	StartedUnqueued int `json:"unqueued,omitempty"`
}

// PermitCounts is a number of permits for each result of [Limit.GroupKey]. It has no zeros. One that is part of a Holding is never
// modified.
type PermitCounts map[string]int

// Add adds n permits, which may be negative.
func (s PermitCounts) Add(key string, n int) {
	s[key] += n
	if s[key] == 0 {
		delete(s, key)
	}
}

// A StartRefund says how to take back the last start, in case its member never learns of the grant. At a slow rate, that would waste hours.
type StartRefund struct {
	Member string    `json:"member"`
	Serial uint64    `json:"serial"`
	Before time.Time `json:"before,omitzero"` // the previous Ledger.LastStart
}

// An Update reports what a member holds, and may claim more.
type Update struct {
	Holding

	Member         string
	LastUsedSerial uint64 // the last earlier update whose grants the member may use; it has given up those of the updates since
	Claims         []Claim
}

// A Claim asks for a permit.
type Claim struct {
	ID       string // of the call
	GroupKey string // its group, as [Limit.GroupKey] returns it
	Invited  bool   // the call is in the queue, and the leader has asked its receiver to run it
}

// A Grant is the result of a Claim.
type Grant struct {
	OK   bool
	Wait time.Duration // until the call may start
}

// Clone returns a copy of l that later changes don't affect.
func (l Ledger) Clone() Ledger {
	l.Members = maps.Clone(l.Members)
	return l
}

// Apply applies u, and decides its claims. The grants count only once l is stored, and are nil if u is out of date. Apply also reports
// whether l needs to be stored. If not, it is enough to store l with a later change.
func (l *Ledger) Apply(u Update, now time.Time) (grants []Grant, changed bool) {
	previous := l.Members[u.Member]
	if u.Serial <= previous.Serial {
		return nil, false
	}

	startUnused := l.StartRefund.Member == u.Member && u.LastUsedSerial < l.StartRefund.Serial
	followsGrant := l.StartRefund.Serial <= previous.Serial // if the member has been deleted, its serial is zero, and u may be older
	if startUnused && followsGrant {
		l.LastStart = l.StartRefund.Before
		l.StartRefund = StartRefund{}
		changed = true
	}
	if l.Members == nil {
		l.Members = make(map[string]Holding)
	}
	l.Members[u.Member] = u.Holding
	changed = changed || u.Limit != previous.Limit || !maps.Equal(u.Permits, previous.Permits)
	if len(u.Claims) == 0 {
		return nil, changed
	}
	waiting := l.Waiting
	grants, granted := l.decide(u, now)
	return grants, changed || granted > 0 || l.Waiting != waiting
}

// decide grants as many of the claims of u as its limit allows.
func (l *Ledger) decide(u Update, now time.Time) (grants []Grant, granted int) {
	used, byKey := l.Usage()
	own := make(PermitCounts)
	previousStart := l.LastStart
	maps.Copy(own, u.Permits)
	for _, c := range u.Claims {
		start, rateAllows := l.nextStart(u.Limit, c.Invited, now)
		hasRoom := used < u.Limit.Permits() && (u.Limit.PerGroup == 0 || byKey[c.GroupKey] < u.Limit.PerGroup)
		if overtakes := l.Waiting && !c.Invited; overtakes || !hasRoom || !rateAllows {
			l.Waiting = true
			grants = append(grants, Grant{})
			continue
		}
		used++
		granted++
		l.LastStart = start
		byKey.Add(c.GroupKey, 1)
		own.Add(c.GroupKey, 1)
		if !c.Invited {
			u.StartedUnqueued++
		}
		grants = append(grants, Grant{OK: true, Wait: max(start.Sub(now), 0)})
	}

	u.Permits = own
	l.Members[u.Member] = u.Holding
	if granted > 0 {
		l.StartRefund = StartRefund{}
	}
	if granted == 1 && u.Limit.Interval() > 0 {
		l.StartRefund = StartRefund{Member: u.Member, Serial: u.Serial, Before: previousStart}
	}
	return grants, granted
}

// nextStart returns the time that the next start counts for, and whether a call may claim it now.
func (l *Ledger) nextStart(limit Limit, invited bool, now time.Time) (_ time.Time, ok bool) {
	next := l.LastStart.Add(limit.Interval())
	wait := next.Sub(now)
	hasRate := limit.Interval() != 0
	tooLateToCatchUp := wait < -CatchUp
	isDueWithoutQueue := wait <= 0 && !invited // only queued calls make up for lost time
	if !hasRate || tooLateToCatchUp || isDueWithoutQueue {
		return now, true
	}
	return next, invited && wait <= MaxWait
}

// Usage returns the number of permits that are held, in all and by key.
func (l *Ledger) Usage() (used int, byKey PermitCounts) {
	byKey = make(PermitCounts)
	for _, h := range l.Members {
		for key, n := range h.Permits {
			used += n
			byKey[key] += n
		}
	}
	return used, byKey
}

// FreeDeparted deletes the members that a view with the given epoch lacks. It reports whether there were any.
// It spares one that has reported from a later view, which may only just have joined.
func (l *Ledger) FreeDeparted(epoch uint64, inView func(member string) bool) (changed bool) {
	unqueued := 0
	for member, h := range l.Members {
		if h.Epoch < epoch && !inView(member) {
			delete(l.Members, member)
			unqueued += h.StartedUnqueued
			changed = true
		}
	}
	if unqueued > 0 {
		l.LastLoss = Loss{Calls: unqueued, At: l.Clock}
	}
	return changed
}

// A Clock is the time that one member uses for a ledger. If the ledger was written by a clock that is ahead, it moves forward by the
// difference. The members thus agree on the fastest clock, and skew can advance the starts only once, and only by its own size.
type Clock struct{ Ahead time.Duration }

// Stamp returns the time for a change of l, given the member's own, and records it in l.
func (c *Clock) Stamp(l *Ledger, local time.Time) time.Time {
	if ahead := l.Clock.Sub(local); ahead > maxSkew {
		l.LastStart = time.Time{}
		l.StartRefund = StartRefund{}
		l.LastLoss = Loss{}
		c.Ahead = 0
	} else {
		c.Ahead = max(c.Ahead, ahead)
	}
	l.Clock = local.Add(c.Ahead)
	return l.Clock
}
