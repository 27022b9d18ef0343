package peers

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/watchable"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const (
	// minJump is how far the wall clock must move against the monotonic clock to count as having jumped. A smaller step is
	// like drift, which the next vote notices.
	minJump = 5 * time.Second
	// compareEvery is how often a member compares a clock that it trusts, while nothing else changes.
	compareEvery = 10 * time.Second
)

// A Clock tells the time by which a member writes and judges stored times. That is its wall clock, unless that is wrong. A member that
// used a wrong one would delete idempotency keys that have not expired, and deliver calls that are not due.
//
// It compares the wall clock with the database's and those of up to panelSize other members with state, in a [vote]: when the member
// joins, every compareEvery, and after a jump. Another member counts only if its own clock has won and has not
// jumped since, so the members of one machine can't confirm each other's jump. With SQLite, which has no clock, they follow
// their machine's, as they must after it has slept. The database alone can't outvote a running member whose clock has not jumped.
//
// Handlers read the wall clock too, so a member that loses steps aside if the winners can take over its kinds.
//
// Invariant: once a vote has been decided, [Clock.Now] follows the clock that won the last one. After a jump, it waits for the next.
type Clock struct {
	Config

	stores []store
	began  time.Time
	skew   atomic.Pointer[func() time.Duration] // added to the wall clock; nil until Enable
	state  *watchable.Value[clockState]         // only runVote replaces it
	jumped chan struct{}                        // asks for the vote after a jump
	ended  chan struct{}                        // closed once no more votes are held
	warned logs.Throttle
}

// A clockState is the result of the comparisons so far. A witness is a member or database that takes part in one.
type clockState struct {
	origin    time.Time // what the wall clock would have shown at Clock.began; a jump changes it
	winner    time.Time // the origin of the clock that has won; zero until a vote has been decided
	lastJump  time.Time // when the wall clock last jumped, or Clock.began
	voteIsDue bool      // no vote has been decided since that jump
	status    clockStatus
	reason    error // why the wall clock is wrong, or why it is undecided, if that is known
}

type clockStatus uint8

const (
	clockUndecided clockStatus = iota // no witness has answered since the start or the last jump
	clockTrusted
	clockWrongButNeeded // it has lost, but the winners cannot take over the member's kinds
	clockWrong
)

func newClock(c Config, stores []store) *Clock {
	return &Clock{Config: c, stores: stores, began: time.Now(), state: watchable.New(clockState{}),
		jumped: make(chan struct{}, 1), ended: make(chan struct{})}
}

// Enable must precede the other methods, and reports whether the member has to use them. It doesn't if it has no store, or
// runs in a synctest bubble, whose clock all nodes share and no database follows. Only tests pass a skew, which
// enables the clock in a bubble too.
func (c *Clock) Enable(skew func() time.Duration) bool {
	if skew == nil {
		if virtual := c.began == c.began.Round(0); virtual { //nolint:staticcheck // only == shows that there is no monotonic reading
			return false
		}
		skew = func() time.Duration { return 0 }
	}
	c.skew.Store(&skew)
	c.state.Store(clockState{origin: c.origin(time.Now()), lastJump: c.began})
	return len(c.stores) > 0
}

// wall returns what the wall clock shows at now.
func (c *Clock) wall(now time.Time) time.Time { return now.Round(0).Add((*c.skew.Load())()) }

func (c *Clock) origin(now time.Time) time.Time { return c.wall(now).Add(-now.Sub(c.began)) }

func (c *Clock) hasJumped(s clockState, now time.Time) bool {
	return c.origin(now).Sub(s.origin).Abs() >= minJump
}

// Now returns the time on the winning clock. The result has a monotonic reading only if it comes from the wall clock.
func (c *Clock) Now() time.Time {
	now := time.Now()
	s, _ := c.state.Load()
	if c.awaitsVote(s, now) {
		s = c.awaitVote()
		now = time.Now()
	}

	if s.winner.IsZero() || s.status == clockTrusted && !c.hasJumped(s, now) {
		return now.Add((*c.skew.Load())())
	}
	return s.winner.Add(now.Sub(c.began))
}

// awaitsVote reports whether the wall clock has jumped since the last vote. The last winner may then be wrong too, because the
// monotonic clock stops while a machine sleeps.
func (c *Clock) awaitsVote(s clockState, now time.Time) bool {
	return !s.winner.IsZero() && (s.voteIsDue || c.hasJumped(s, now))
}

// awaitVote returns the state after the vote about a jump. That takes as long as the database and the other members are silent.
func (c *Clock) awaitVote() clockState {
	select {
	case c.jumped <- struct{}{}:
	default:
	}

	for {
		s, changed := c.state.Load()
		if !c.awaitsVote(s, time.Now()) {
			return s
		}
		select {
		case <-changed:
		case <-c.ended:
			return s
		}
	}
}

// Wrong returns why this member has to step aside, or nil.
func (c *Clock) Wrong() error {
	if s, _ := c.state.Load(); s.status == clockWrong {
		return s.reason
	}
	return nil
}

// Admit returns nil if the member may call a store. It waits until a vote has been decided. Its error matches [actor.ErrNotDelivered].
func (c *Clock) Admit(ctx context.Context) error {
	for {
		s, changed := c.state.Load()
		if !s.winner.IsZero() {
			return nil
		}

		select {
		case <-changed:
		case <-ctx.Done():
			cause := s.reason
			if cause == nil {
				cause = context.Cause(ctx)
			}
			return fmt.Errorf("%w: waiting to compare this member's clock with others: %w", actor.ErrNotDelivered, cause)
		}
	}
}

// Start holds the first vote, and returns an error if the clock has lost it. Otherwise it starts the task that holds the later ones.
func (c *Clock) Start(ctx context.Context) error {
	members := c.sample()
	c.runVote(ctx, members)
	if s, _ := c.state.Load(); s.status == clockWrong || s.status == clockWrongButNeeded {
		return s.reason
	}
	c.Tasks.Go("clock", func(ctx context.Context) { c.watch(ctx, members) })
	return nil
}

// watch repeats the vote until ctx is done. The last vote was among members.
func (c *Clock) watch(ctx context.Context, members []roster.Member) {
	defer close(c.ended)
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()
	for compared := time.Now(); ; {
		select {
		case <-tick.C:
		case <-c.jumped:
		case <-ctx.Done():
			return
		}

		s, _ := c.state.Load()
		panel := c.sample()
		samePanel := slices.EqualFunc(panel, members, func(a, b roster.Member) bool { return a.ID == b.ID })
		if s.status != clockTrusted || c.hasJumped(s, time.Now()) || !samePanel || time.Since(compared) >= compareEvery {
			c.runVote(ctx, panel)
			members, compared = panel, time.Now()
		}
		if next, _ := c.state.Load(); next.status == clockWrongButNeeded && s.status != next.status {
			c.System.Logger().Warn("cluster: this member's clock is wrong, and no other can take over; "+
				"judging stored times by the winning clock until it is corrected", "cause", next.reason)
		}
	}
}

// runVote holds a vote among this member, the given ones and the stores, and records its result.
func (c *Clock) runVote(ctx context.Context, members []roster.Member) {
	s, _ := c.state.Load()
	if c.hasJumped(s, time.Now()) {
		s.origin, s.lastJump = c.origin(time.Now()), time.Now()
		s.voteIsDue = true
		if s.status == clockTrusted { // a wrong clock stays so until it wins a vote
			s.status, s.reason = clockUndecided, nil
		}
		c.state.Store(s)
	}

	v := vote{trusted: s.status == clockTrusted, steadyFor: time.Since(s.lastJump)}
	c.collect(ctx, &v, members)
	if ctx.Err() != nil || c.hasJumped(s, time.Now()) {
		return
	}

	s.origin = c.origin(time.Now())
	noWitnessAnswered := len(v.readings) == 0 && len(v.silent) > 0
	s.voteIsDue = s.voteIsDue && noWitnessAnswered
	if s.status != clockTrusted && noWitnessAnswered {
		// A member that has stepped aside returns, since its view may be too old to name a witness.
		s.status, s.reason = clockUndecided, v.silent[0]
	} else if majority := v.outvotedBy(); majority != nil {
		s.status, s.winner = clockWrongButNeeded, s.follow(majority)
		if c.canTakeOver(membersOf(majority)) {
			s.status = clockWrong
		}
		s.reason = fmt.Errorf("%w: %s; synchronize the clocks, for example with NTP", grains.ErrWrongClock, describe(majority))
	} else {
		s.status, s.winner, s.reason = clockTrusted, s.origin, nil
		c.warnOfStores(v.readings)
	}
	c.state.Store(s)
}

// follow returns the origin of the clocks that have outvoted the member's. It keeps the last winner's if that agrees with them all, so
// that neither the order nor the delay of their answers moves the time.
func (s clockState) follow(majority []reading) time.Time {
	last := reading{offset: s.winner.Sub(s.origin)}
	if s.winner.IsZero() || slices.ContainsFunc(majority, func(r reading) bool { return !r.agreesWith(last) }) {
		return s.origin.Add(majority[0].offset)
	}
	return s.winner
}

// warnOfStores warns of a database whose clock has lost the vote, because it cannot step aside.
func (c *Clock) warnOfStores(readings []reading) {
	for _, r := range readings {
		if r.isStore && !r.agreesWith(reading{}) && c.warned.Allow(time.Hour) {
			c.System.Logger().Warn("cluster: the database's clock differs from this member's, so no member could start alone; "+
				"synchronize the clocks", "clock", describe([]reading{r}))
		}
	}
}

// answerTimeRequest answers another member's request for the time. Only a trusted clock votes, or members that share a machine could
// confirm each other's jump. The clock of a member without state is never trusted.
func (c *Clock) answerTimeRequest() *clusterpb.ContractReply {
	s, _ := c.state.Load()
	if s.status != clockTrusted || c.hasJumped(s, time.Now()) {
		return new(clusterpb.ContractReply)
	}
	return &clusterpb.ContractReply{ClockMs: c.wall(time.Now()).UnixMilli(), SteadyNs: int64(time.Since(s.lastJump))}
}
