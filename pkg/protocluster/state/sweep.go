package state

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/logs"
)

const (
	// The first host of a Reminders kind sweeps every sweepEvery. The other hosts sweep every
	// standbyEvery, in case the first is stuck or runs a release without an outbox.
	sweepEvery, standbyEvery = time.Second, 20 * time.Second
	// tidyEvery is how often each host counts parked messages and deletes expired replies.
	tidyEvery = 20 * time.Second
	// maxNudges limits a sweeper's nudges in flight.
	maxNudges = 500
)

// A sweeper nudges the receivers of deliverable messages, and deletes expired replies.
type sweeper struct {
	node   *cluster.Cluster
	kind   string
	store  effects
	warned logs.Throttle

	nudges map[cluster.Identity]sentNudge // those whose result has not been checked
}

// A sentNudge is a nudge about the first deliverable message of a receiver.
type sentNudge struct {
	about  Message
	result *actor.Future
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
	s.nudges = make(map[cluster.Identity]sentNudge)
	for last := time.Now(); background.Sleep(ctx, sweepEvery); {
		if isFirstHost(s.node, s.kind) || time.Since(last) >= standbyEvery {
			s.sweep(ctx)
			last = time.Now()
		}
	}
}

// sweep nudges every receiver that has a deliverable message.
func (s *sweeper) sweep(ctx context.Context) {
	s.collect(ctx)
	for after, more := (cluster.Identity{}), true; more; {
		var backlog []Message
		if !s.call(ctx, func(ctx context.Context) (err error) {
			backlog, err = s.store.Backlog(ctx, time.Now(), after, pageSize)
			return err
		}) {
			return
		}
		for _, m := range backlog {
			for len(s.nudges) >= maxNudges {
				if !background.Sleep(ctx, minPollDelay) {
					return
				}
				s.collect(ctx)
			}
			s.nudge(m)
			after = m.To
		}
		more = len(backlog) == pageSize
	}
}

// nudge nudges the receiver of m, unless an earlier nudge is still in flight.
func (s *sweeper) nudge(m Message) {
	age := time.Since(m.Due)
	inspect.Of(s.node).OutboxAge.Observe(int64(age))
	// A kind that no member hosts may belong to another service that shares the database.
	hosted := len(s.node.View().Hosts(m.To.Kind)) > 0
	if age > maxRetryDelay && m.Attempts == 0 {
		s.warn("state: a posted message is overdue; its receiver must be hosted, keep its state in the sender's database"+
			" and finish handling it",
			"id", m.ID, "to", m.To.String(), "hosted", hosted)
	}
	if _, sent := s.nudges[m.To]; hosted && !sent {
		s.nudges[m.To] = sentNudge{m, nudge(s.node, m.To)}
	}
}

// collect removes the nudges that have completed. A receiver without state cannot record a failed
// attempt, so collect does that for it.
func (s *sweeper) collect(ctx context.Context) {
	for id, n := range s.nudges {
		if !n.result.Completed() {
			continue
		}
		if _, err := n.result.Result(); errors.Is(err, grains.ErrNoState) {
			m := failAttempt(s.node.System().Logger(), n.about, grains.ErrNoState)
			s.call(ctx, func(ctx context.Context) error { return s.store.Postpone(ctx, m) })
		} else if err != nil {
			s.warn("state: posted messages are delayed because their receiver is not responding", "to", id.String(), "error", err)
		}
		delete(s.nudges, id)
	}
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
