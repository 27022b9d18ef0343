package peers

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/latest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

const (
	// minJump is how far the wall clock must move against the monotonic clock to count as having jumped. A smaller step is
	// like drift, which the next vote notices.
	minJump = 5 * time.Second
	// compareEvery is how often a member compares a clock that it trusts, while nothing else changes.
	compareEvery = 10 * time.Second
)

// A Clock keeps a member whose wall clock is wrong away from its state stores. The members judge stored times by their
// own clocks, so such a member would delete idempotency keys that have not expired, and deliver calls that are not due.
//
// It compares the clock with the database's and those of up to panelSize other members with state: when the member joins, every
// compareEvery, and before the member uses a store after a jump. Another member counts only if its own clock has won and has not
// jumped since, so the members of one machine can't confirm each other's jump. With SQLite, which has no clock, they follow
// their machine's, as they must after it has slept.
//
// Invariant: [Clock.Admit] returns nil only if the clock has won a [vote], and has not jumped since.
type Clock struct {
	Config

	stores []store
	began  time.Time
	skew   atomic.Pointer[func() time.Duration] // added to the wall clock; nil until Enable
	state  *latest.Value[clockState]            // only holdVote replaces it
	jumps  chan struct{}                        // signals that Admit has noticed a jump
	warned logs.Throttle
}

// A clockState is the result of the comparisons so far. A witness is a member or database that takes part in one.
type clockState struct {
	origin   time.Time // what the wall clock would have shown at Clock.began; a jump changes it
	lastJump time.Time // when the clock last jumped, or Clock.began
	status   clockStatus
	reason   error // why the clock is wrong, or why it is undecided, if that is known
}

type clockStatus uint8

const (
	clockUndecided clockStatus = iota // no witness has answered since the start or the last jump
	clockTrusted
	clockWrong
)

func newClock(c Config, stores []store) *Clock {
	return &Clock{Config: c, stores: stores, began: time.Now(), state: latest.New(clockState{}), jumps: make(chan struct{}, 1)}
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
	c.state.Store(clockState{origin: c.origin(), lastJump: c.began})
	return len(c.stores) > 0
}

// wall returns what the wall clock shows at now.
func (c *Clock) wall(now time.Time) time.Time { return now.Round(0).Add((*c.skew.Load())()) }

func (c *Clock) origin() time.Time {
	now := time.Now()
	return c.wall(now).Add(-now.Sub(c.began))
}

func (c *Clock) hasJumped(s clockState) bool { return c.origin().Sub(s.origin).Abs() >= minJump }

// Wrong returns why this member has to step aside, or nil.
func (c *Clock) Wrong() error {
	if s, _ := c.state.Load(); s.status == clockWrong {
		return s.reason
	}
	return nil
}

// Admit returns nil if the member may call a store. After a jump, it waits for the next vote. Its error matches
// [actor.ErrNotDelivered].
func (c *Clock) Admit(ctx context.Context) error {
	for {
		s, changed := c.state.Load()
		switch {
		case s.status == clockWrong:
			return fmt.Errorf("%w: %w", actor.ErrNotDelivered, s.reason)
		case c.hasJumped(s):
			select {
			case c.jumps <- struct{}{}:
			default:
			}
		case s.status == clockTrusted:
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
	members := c.panel()
	c.holdVote(ctx, members)
	if err := c.Wrong(); err != nil {
		return err
	}
	c.Tasks.Go("clock", func(ctx context.Context) { c.watch(ctx, members) })
	return nil
}

// watch repeats the vote until ctx is done. The last vote was among members.
func (c *Clock) watch(ctx context.Context, members []roster.Member) {
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()
	for compared := time.Now(); ; {
		select {
		case <-tick.C:
		case <-c.jumps:
		case <-ctx.Done():
			return
		}

		s, _ := c.state.Load()
		panel := c.panel()
		samePanel := slices.EqualFunc(panel, members, func(a, b roster.Member) bool { return a.ID == b.ID })
		if s.status != clockTrusted || c.hasJumped(s) || !samePanel || time.Since(compared) >= compareEvery {
			c.holdVote(ctx, panel)
			members, compared = panel, time.Now()
		}
	}
}

// holdVote holds a vote among this member, the given ones and the stores, and records its result.
func (c *Clock) holdVote(ctx context.Context, members []roster.Member) {
	s, _ := c.state.Load()
	if c.hasJumped(s) {
		s.origin, s.lastJump = c.origin(), time.Now()
		if s.status != clockWrong { // a wrong clock stays so until it wins a vote
			s.status, s.reason = clockUndecided, nil
		}
		c.state.Store(s)
	}

	v := vote{trusted: s.status == clockTrusted, steadyFor: time.Since(s.lastJump)}
	c.collect(ctx, &v, members)
	if ctx.Err() != nil || c.hasJumped(s) {
		return
	}

	s.origin = c.origin()
	noWitnessAnswered := len(v.readings) == 0 && len(v.silent) > 0
	if s.status != clockTrusted && noWitnessAnswered {
		// A member that has stepped aside returns, since its view may be too old to name a witness.
		s.status, s.reason = clockUndecided, v.silent[0]
	} else if majority := v.outvotedBy(); majority != nil {
		s.status = clockWrong
		s.reason = fmt.Errorf("%w: %s; synchronize the clocks, for example with NTP", grains.ErrWrongClock, describe(majority))
	} else {
		s.status, s.reason = clockTrusted, nil
		c.warnOfStores(v.readings)
	}
	c.state.Store(s)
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
	if s.status != clockTrusted || c.hasJumped(s) {
		return new(clusterpb.ContractReply)
	}
	return &clusterpb.ContractReply{ClockMs: c.wall(time.Now()).UnixMilli(), SteadyNs: int64(time.Since(s.lastJump))}
}
