package semaphore

import (
	"maps"
	"time"
)

// This file has the stored record of a method's limit, and decides the claims against it. A start is the time at which a call may
// begin under the method's rate.

const (
	// MaxWait is how far ahead a call with an offer may claim its start, which spreads out the receivers that claim at the same moment.
	MaxWait = time.Second
	// CatchUp is how far the starts may fall behind their rate, because of a late timer or a slow write, and still make up for it.
	CatchUp = 50 * time.Millisecond
	// maxSkew is how far ahead of a member's clock a semaphore's may be. Beyond that, one of them is wrong.
	maxSkew = time.Minute
)

// A State is the stored record of one method's permits. The zero value is empty. Its JSON is a stored format.
type State struct {
	Members map[string]Holding `json:"members,omitempty"` // by member ID
	Waiting bool               `json:"waiting,omitempty"` // calls are queued, so only offered ones may claim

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
	Before time.Time `json:"before,omitzero"` // the previous State.LastStart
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
	Offered  bool   // the call is in the queue, and the leader has asked its receiver to run it
}

// A Grant is the result of a Claim.
type Grant struct {
	OK   bool
	Wait time.Duration // until the call may start
}

// Clone returns a copy of s that later changes don't affect.
func (s State) Clone() State {
	s.Members = maps.Clone(s.Members)
	return s
}

// Apply applies u, and decides its claims. The grants count only once s is stored, and are nil if u is out of date. Apply also reports
// whether s needs to be stored. If not, it is enough to store s with a later change.
func (s *State) Apply(u Update, now time.Time) (grants []Grant, changed bool) {
	previous := s.Members[u.Member]
	if u.Serial <= previous.Serial {
		return nil, false
	}

	startUnused := s.StartRefund.Member == u.Member && u.LastUsedSerial < s.StartRefund.Serial
	followsGrant := s.StartRefund.Serial <= previous.Serial // if the member has been deleted, its serial is zero, and u may be older
	if startUnused && followsGrant {
		s.LastStart = s.StartRefund.Before
		s.StartRefund = StartRefund{}
		changed = true
	}
	if s.Members == nil {
		s.Members = make(map[string]Holding)
	}
	s.Members[u.Member] = u.Holding
	changed = changed || u.Limit != previous.Limit || !maps.Equal(u.Permits, previous.Permits)
	if len(u.Claims) == 0 {
		return nil, changed
	}
	waiting := s.Waiting
	grants, granted := s.decide(u, now)
	return grants, changed || granted > 0 || s.Waiting != waiting
}

// decide grants as many of the claims of u as its limit allows.
func (s *State) decide(u Update, now time.Time) (grants []Grant, granted int) {
	used, byKey := s.Usage()
	own := make(PermitCounts)
	previousStart := s.LastStart
	maps.Copy(own, u.Permits)
	for _, c := range u.Claims {
		start, rateAllows := s.nextStart(u.Limit, c.Offered, now)
		hasRoom := used < u.Limit.Permits() && (u.Limit.PerGroup == 0 || byKey[c.GroupKey] < u.Limit.PerGroup)
		if overtakes := s.Waiting && !c.Offered; overtakes || !hasRoom || !rateAllows {
			s.Waiting = true
			grants = append(grants, Grant{})
			continue
		}
		used++
		granted++
		s.LastStart = start
		byKey.Add(c.GroupKey, 1)
		own.Add(c.GroupKey, 1)
		if !c.Offered {
			u.StartedUnqueued++
		}
		grants = append(grants, Grant{OK: true, Wait: max(start.Sub(now), 0)})
	}

	u.Permits = own
	s.Members[u.Member] = u.Holding
	if granted > 0 {
		s.StartRefund = StartRefund{}
	}
	if granted == 1 && u.Limit.Interval() > 0 {
		s.StartRefund = StartRefund{Member: u.Member, Serial: u.Serial, Before: previousStart}
	}
	return grants, granted
}

// nextStart returns the time that the next start counts for, and whether a call may claim it now.
func (s *State) nextStart(limit Limit, offered bool, now time.Time) (_ time.Time, ok bool) {
	next := s.LastStart.Add(limit.Interval())
	wait := next.Sub(now)
	hasRate := limit.Interval() != 0
	tooLateToCatchUp := wait < -CatchUp
	isDueWithoutQueue := wait <= 0 && !offered // only queued calls make up for lost time
	if !hasRate || tooLateToCatchUp || isDueWithoutQueue {
		return now, true
	}
	return next, offered && wait <= MaxWait
}

// Usage returns the number of permits that are held, in all and by key.
func (s *State) Usage() (used int, byKey PermitCounts) {
	byKey = make(PermitCounts)
	for _, h := range s.Members {
		for key, n := range h.Permits {
			used += n
			byKey[key] += n
		}
	}
	return used, byKey
}

// FreeDeparted deletes the members that a view with the given epoch lacks. It reports whether there were any.
// It spares one that has reported from a later view, which may only just have joined.
func (s *State) FreeDeparted(epoch uint64, inView func(member string) bool) (changed bool) {
	unqueued := 0
	for member, h := range s.Members {
		if h.Epoch < epoch && !inView(member) {
			delete(s.Members, member)
			unqueued += h.StartedUnqueued
			changed = true
		}
	}
	if unqueued > 0 {
		s.LastLoss = Loss{Calls: unqueued, At: s.Clock}
	}
	return changed
}

// A Clock is the time that one member uses for a semaphore. If the semaphore was written by a clock that is ahead, it moves forward by the
// difference. The members thus agree on the fastest clock, and skew can advance the starts only once, and only by its own size.
type Clock struct{ Ahead time.Duration }

// Stamp returns the time for a change of s, given the member's own, and records it in s.
func (c *Clock) Stamp(s *State, local time.Time) time.Time {
	if ahead := s.Clock.Sub(local); ahead > maxSkew {
		s.LastStart = time.Time{}
		s.StartRefund = StartRefund{}
		s.LastLoss = Loss{}
		c.Ahead = 0
	} else {
		c.Ahead = max(c.Ahead, ahead)
	}
	s.Clock = local.Add(c.Ahead)
	return s.Clock
}
