package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
)

// grace is how long the other trials of a stage may continue after one has failed.
const grace = 3 * time.Second

var errSkipped = errors.New("another scenario has failed")

// A trial is one script, which is played with members of its own.
type trial struct {
	scratch.Scenario

	script func(*world)

	// These describe the latest play.
	outcome  labproc.Outcome
	doubtful bool   // the load of other trials may have caused the outcome
	world    *world // nil if it has not been played
	cause    error  // of the world's end
}

func (t *trial) sameAs(other *trial) bool { return t.Name == other.Name }

func (t *trial) failedForCertain() bool { return t.outcome == labproc.Failed && !t.doubtful }

// A scheduler decides how many trials are played at once, and which.
type scheduler struct {
	width    int                  // the most at once
	interval func() time.Duration // between two starts
	current  int                  // the stage to start with
	play     func(context.Context, *trial)

	status atomic.Pointer[string] // for the learner
}

// playAll plays trials, which are in the order of their stages, and reports whether all have passed. The outcome of a trial that doesn't
// pass is never doubtful, unless it was played alone.
func (s *scheduler) playAll(ctx context.Context, title string, trials []*trial) bool {
	for width := s.width; ; width = max(width/2, 1) {
		open := unsettled(trials)
		s.playTogether(ctx, title, open, countPasses(trials), width)
		first := decisive(trials)
		if first == nil {
			return ctx.Err() == nil
		}
		if first.doubtful && len(open) > 1 {
			s.status.Store(new(fmt.Sprintf("Replaying %s alone", first.Name)))
			s.play(ctx, first)
		}
		if !first.outcome.Passes() {
			for _, t := range trials {
				follows := first.outcome == labproc.Failed && t.Stage > first.Stage // one mistake usually fails the later stages too
				if t != first && (t.doubtful || follows) {
					t.outcome = labproc.Skipped
				}
			}
			return false
		}
	}
}

func countPasses(trials []*trial) int {
	return len(slices.DeleteFunc(slices.Clone(trials), func(t *trial) bool { return !t.outcome.Passes() }))
}

// unsettled returns the trials that could still change the verdict. A certain failure settles its own stage and the later ones.
func unsettled(trials []*trial) []*trial {
	failure := slices.IndexFunc(trials, (*trial).failedForCertain)
	return slices.DeleteFunc(slices.Clone(trials), func(t *trial) bool {
		return t.outcome.Passes() || failure >= 0 && t.Stage >= trials[failure].Stage
	})
}

// decisive returns the trial that keeps the earliest stage from passing, preferably one that isn't doubtful, or else nil.
func decisive(trials []*trial) (first *trial) {
	for _, t := range trials {
		if t.outcome != labproc.Failed && t.outcome != labproc.Unjudged {
			continue
		}
		if first == nil || t.Stage == first.Stage && first.doubtful && !t.doubtful {
			first = t
		}
	}
	return first
}

// playTogether plays trials concurrently. Once one fails, it skips the later stages, and after a grace period the rest of that one.
// If the machine is too busy, it continues at half the width, and gives up if that doesn't help.
func (s *scheduler) playTogether(ctx context.Context, title string, trials []*trial, passed, width int) {
	order := func(t *trial) int { return map[bool]int{true: 0, false: t.Stage}[t.Stage == s.current] }
	queue := slices.SortedStableFunc(slices.Values(trials), func(a, b *trial) int { return cmp.Compare(order(a), order(b)) })
	for _, t := range queue {
		t.outcome, t.doubtful = labproc.Skipped, false
	}
	running, done := map[*trial]context.CancelCauseFunc{}, make(chan *trial)
	total, failure, next := passed+len(trials), "", time.Now()
	limit, unjudged := width, 0 // since the last pass
	for len(running) > 0 || len(queue) > 0 && ctx.Err() == nil {
		s.status.Store(new(fmt.Sprintf("%s: %d of %d trials pass%s", title, passed, total, failure)))
		var ready <-chan time.Time
		if len(queue) > 0 && len(running) < limit && ctx.Err() == nil {
			ready = time.After(time.Until(next))
		}
		select {
		case <-ready:
			t := queue[0]
			ctx, skip := context.WithCancelCause(ctx)
			queue, running[t], next = queue[1:], skip, time.Now().Add(s.interval())
			go func() {
				defer skip(nil)
				s.play(ctx, t)
				done <- t
			}()
		case t := <-done:
			delete(running, t)
			if t.outcome.Passes() {
				passed, unjudged = passed+1, 0
			} else if t.outcome == labproc.Unjudged {
				limit, unjudged = max(width/2, 1), unjudged+1
			}
			if t.outcome == labproc.Failed || t.outcome == labproc.Unjudged && unjudged > width {
				queue = slices.DeleteFunc(queue, func(each *trial) bool { return each.Stage >= t.Stage })
				skipAfter(t, running)
			}
			if t.failedForCertain() {
				failure = ", and " + t.Name + " fails"
			}
		}
	}
}

// skipAfter skips the running trials whose outcome no longer matters, now that one has not passed.
func skipAfter(failed *trial, running map[*trial]context.CancelCauseFunc) {
	for t, skip := range running {
		if t.Stage > failed.Stage {
			skip(errSkipped)
		} else if t.Stage == failed.Stage {
			time.AfterFunc(grace, func() { skip(errSkipped) })
		}
	}
}
