package state

import (
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

const (
	// The first host of a Reminders kind sweeps every sweepEvery. The other hosts sweep every
	// standbyEvery, in case the first is stuck or runs a release without an outbox.
	sweepEvery, standbyEvery = time.Second, 20 * time.Second
	// tidyEvery is how often each host counts parked messages and deletes expired replies.
	tidyEvery = 20 * time.Second
	// recentlyDue is how long a message that has become due is looked for ahead of older ones.
	recentlyDue = 10 * time.Second
)

// A sweeper nudges the receivers of deliverable messages, and deletes expired replies.
//
// Each sweep reads the messages that have become due since the last. It also continues a pass over the
// whole outbox, which finds those whose nudge was lost. The pass reads one page per sweep, and more only
// while it finds receivers that take their messages, so the messages that wait cost no more however many
// they are. Nudges are lost when a member or the store fails, so the next pass then has no limit.
type sweeper struct {
	node   *cluster.Cluster
	kind   string
	store  effects
	scan   scan.Func // nil if the store has only Backlog
	warned logs.Throttle

	nudger
	swept  time.Time // messages that wake up to this time have been read
	recent scan.Key  // position of a pass over the messages that are recently due
	all    scan.Key  // position of the pass over the whole outbox
	epoch  uint64    // of the view at the last sweep
	urgent int       // passes that must end before their pages are limited again
}

func newSweeper(node *cluster.Cluster, kind string, store Store) *sweeper {
	s := &sweeper{node: node, kind: kind, store: effectsOf(store), swept: time.Now().Truncate(time.Millisecond)}
	s.nudger = nudger{node: node, failed: s.nudgeFailed}
	s.forget()
	if source, ok := store.(scan.Source); ok {
		s.scan = source.Internal(bridge.Key{}, store)
	}
	return s
}

// run sweeps until ctx is done.
func (s *sweeper) run(ctx context.Context) {
	var tidying sync.WaitGroup
	defer tidying.Wait()
	tidying.Go(func() {
		for background.Sleep(ctx, tidyEvery) {
			s.tidy(ctx)
		}
	})
	if s.store.noOutbox != nil {
		return
	}
	ticks := time.NewTicker(sweepEvery)
	defer ticks.Stop()
	for last := time.Now(); ; {
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return
		}
		s.update(ctx)
		if first := isFirstHost(s.node, s.kind); first || time.Since(last) >= standbyEvery || s.found >= maxNudges {
			if epoch := s.node.View().Epoch; first && epoch != s.epoch {
				s.epoch = epoch
				s.startOver()
			}
			s.sweep(ctx)
			last = time.Now()
		}
	}
}

// startOver makes the sweeper reach every receiver as soon as it can.
func (s *sweeper) startOver() {
	s.forget()
	if s.urgent = 1; s.all != (scan.Key{}) {
		s.urgent++ // the rest of this pass is not enough
	}
}

// sweep nudges the receivers that have a deliverable message.
func (s *sweeper) sweep(ctx context.Context) {
	now, pages := time.Now().Truncate(time.Millisecond), 1+2*s.found/pageSize
	s.found = 0
	if s.scan != nil {
		since := s.swept
		s.swept = now
		s.pass(ctx, &scan.Key{Wake: since.Add(time.Millisecond)}, now, math.MaxInt, true)
		if oldest := now.Add(-recentlyDue); s.recent.Wake.Before(oldest) {
			s.recent = scan.Key{Wake: oldest}
		}
		s.pass(ctx, &s.recent, since, pages, false)
	}
	if s.urgent > 0 || s.scan == nil {
		pages = math.MaxInt
	}
	if s.pass(ctx, &s.all, now, pages, false) {
		s.urgent = max(s.urgent-1, 0)
	}
}

// pass nudges the receivers of the messages that follow *at and wake by until. It stops after the given
// number of pages, or once it has taken its share of the sweep, and leaves its position in *at. If it
// reaches the end, it resets *at and returns true. The argument onTime reports whether the messages
// have only just become due.
func (s *sweeper) pass(ctx context.Context, at *scan.Key, until time.Time, pages int, onTime bool) (ended bool) {
	for deadline := time.Now().Add(sweepEvery / 2); pages > 0 && !time.Now().After(deadline); pages-- {
		heads, ok := s.page(ctx, *at, until)
		if !ok {
			return false
		}
		for i, h := range heads {
			switch {
			case h.Held:
				*at = h.Key
				continue
			case !s.isHosted(h), i > 0 && h.To == heads[i-1].To && !heads[i-1].Held && h.Wake.Equal(heads[i-1].Wake):
			case !s.nudge(ctx, h, onTime, deadline):
				return false
			}
			if *at = h.PastReceiver(); s.scan == nil {
				at.To = h.To
			}
		}
		if len(heads) < pageSize {
			*at = scan.Key{}
			return true
		}
		if onTime && !s.hasRoom(ctx) {
			return false
		}
	}
	return false
}

// page reads the messages that follow after. It reports whether it could.
func (s *sweeper) page(ctx context.Context, after scan.Key, until time.Time) (heads []scan.Head, ok bool) {
	ok = s.call(ctx, func(ctx context.Context) (err error) {
		if s.scan != nil {
			heads, err = s.scan(ctx, after, until, pageSize)
			return err
		}
		backlog, err := s.store.Backlog(ctx, until, after.To, pageSize)
		for _, m := range backlog {
			key := scan.Key{Wake: m.Wake, To: m.To, From: m.From}
			heads = append(heads, scan.Head{Key: key, ID: m.ID, Due: m.Due, Attempts: m.Attempts})
		}
		return err
	})
	if !ok {
		s.startOver()
	}
	return heads, ok
}

// isHosted reports whether the receiver of h can be nudged, and warns if h is overdue. A kind that no
// member hosts may belong to another service that shares the database.
func (s *sweeper) isHosted(h scan.Head) bool {
	age := time.Since(h.Due)
	inspect.Of(s.node).OutboxAge.Observe(int64(age))
	hosted := len(s.node.View().Hosts(h.To.Kind)) > 0
	if age > maxRetryDelay && h.Attempts == 0 {
		s.warn("state: a posted message is overdue; its receiver must be hosted, keep its state in the sender's database"+
			" and finish handling it",
			"id", h.ID, "to", h.To.String(), "hosted", hosted)
	}
	return hosted
}

// nudgeFailed handles the error of a nudge. A receiver without state cannot record a failed attempt, so
// the sweeper does that for it.
func (s *sweeper) nudgeFailed(ctx context.Context, h scan.Head, err error) {
	if !errors.Is(err, grains.ErrNoState) {
		s.warn("state: posted messages are delayed because their receiver is not responding", "to", h.To.String(), "error", err)
		return
	}
	m := Message{ID: h.ID, From: h.From, To: h.To, Due: h.Due, Attempts: h.Attempts}
	m = failAttempt(s.node.System().Logger(), m, grains.ErrNoState)
	s.call(ctx, func(ctx context.Context) error { return s.store.Postpone(ctx, m) })
}

// tidy counts the parked messages, up to pageSize, and deletes the expired replies.
func (s *sweeper) tidy(ctx context.Context) {
	more := s.store.noOutbox != nil || s.call(ctx, func(ctx context.Context) error {
		parked, err := s.store.Parked(ctx, pageSize)
		inspect.Of(s.node).Parked.Observe(int64(len(parked)))
		return err
	})
	for now := time.Now(); more && s.store.noReplies == nil; {
		var n int
		more = s.call(ctx, func(ctx context.Context) (err error) {
			n, err = s.store.ExpireReplies(ctx, now, pageSize)
			return err
		}) && n == pageSize
	}
}

// call makes one store call and reports whether it succeeded.
func (s *sweeper) call(ctx context.Context, f func(ctx context.Context) error) bool {
	err := observe(s.node, once(ctx, storeTimeout, f))
	if err != nil && ctx.Err() == nil {
		s.warn("state: failed to sweep the outbox or delete expired replies", "error", err)
	}
	return err == nil
}

func (s *sweeper) warn(text string, args ...any) {
	if s.warned.Allow(warnEvery) {
		s.node.System().Logger().Warn(text, args...)
	}
}
