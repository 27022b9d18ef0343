package main

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// A play says how a trial ends.
type play struct {
	stage     int
	takes     time.Duration
	got, want labproc.Outcome
	doubtful  bool
	capacity  int // if not 0, it ends as got only if more trials than this are running, and passes otherwise
}

// A summary is what a scheduler has done.
type summary struct {
	passed bool
	took   time.Duration
	stages []int // in the order of their starts
	most   int   // trials at once
}

// schedule plays trials as described, and checks their outcomes.
func schedule(t *testing.T, s *scheduler, interval time.Duration, plays ...play) (h summary) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var trials []*trial
		of := map[*trial]play{}
		for i, p := range plays {
			trials = append(trials, &trial{Stage: p.stage})
			of[trials[i]] = p
		}
		var mu sync.Mutex
		running := 0
		s.interval = func() time.Duration { return interval }
		s.play = func(ctx context.Context, each *trial) {
			p := of[each]
			mu.Lock()
			running++
			h.stages, h.most = append(h.stages, p.stage), max(h.most, running)
			mu.Unlock()
			finished := sleep(ctx, p.takes)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case !finished:
				each.outcome, each.doubtful = labproc.Skipped, false
			case running <= p.capacity:
				each.outcome, each.doubtful = labproc.Passed, false
			default:
				each.outcome, each.doubtful = p.got, p.doubtful
			}
			running--
		}
		began := time.Now()
		h.passed = s.playAll(t.Context(), "", trials)
		h.took = time.Since(began)
		for i, p := range plays {
			assert.Equal(t, p.want, trials[i].outcome, "%d: %+v", i, p)
		}
	})
	return h
}

const passed, failed, unjudged, skipped = labproc.Passed, labproc.Failed, labproc.Unjudged, labproc.Skipped

func TestScheduler_SkipsWhatFollowsAFailure(t *testing.T) {
	h := schedule(t, &scheduler{width: 9}, 0,
		play{stage: 1, takes: time.Minute, got: passed, want: passed},
		play{stage: 2, takes: 2 * time.Second, got: failed, want: failed},
		play{stage: 2, takes: 4 * time.Second, got: passed, want: passed},
		play{stage: 2, takes: 6 * time.Second, got: passed, want: skipped},
		play{stage: 3, takes: time.Second, got: failed, want: skipped},
		play{stage: 4, takes: time.Hour, got: passed, want: skipped})
	assert.False(t, h.passed)
	assert.Equal(t, time.Minute, h.took)
}

func TestScheduler_StartsWithTheCurrentStage_AndKeepsItsLimits(t *testing.T) {
	var plays []play
	for _, stage := range []int{1, 2, 3, 3, 4} {
		plays = append(plays, play{stage: stage, takes: 10 * time.Second, got: passed, want: passed})
	}
	assert.Equal(t, summary{true, 30 * time.Second, []int{3, 3, 1, 2, 4}, 2}, schedule(t, &scheduler{width: 2, current: 3}, time.Second, plays...))
	assert.Equal(t, 3, schedule(t, &scheduler{width: 9}, 4*time.Second, plays...).most)
}

func TestScheduler_BlamesNoMemberForItsOwnLoad(t *testing.T) {
	for _, got := range []labproc.Outcome{failed, unjudged} {
		var plays []play
		for i := range 12 {
			plays = append(plays, play{stage: 1 + i/3, takes: time.Minute, got: got, want: passed, doubtful: true, capacity: 1})
		}
		assert.True(t, schedule(t, &scheduler{width: 8}, time.Second, plays...).passed)
	}
}

func TestScheduler_ReportsOnlyTheDoubtThatItHasConfirmed(t *testing.T) {
	for _, got := range []labproc.Outcome{failed, unjudged} {
		h := schedule(t, &scheduler{width: 8}, 0,
			play{stage: 1, takes: time.Minute, got: got, want: got, doubtful: true},
			play{stage: 1, takes: time.Minute, got: failed, want: skipped, doubtful: true})
		assert.Equal(t, 2*time.Minute, h.took)
	}
	h := schedule(t, &scheduler{width: 8}, 0,
		play{stage: 1, takes: time.Minute, got: failed, want: skipped, doubtful: true},
		play{stage: 1, takes: time.Minute, got: failed, want: failed})
	assert.Equal(t, time.Minute, h.took, "a certain failure needs no replay")
}

func TestScheduler_AStallCostsOnlyTheTrialsThatItHit(t *testing.T) {
	h := schedule(t, &scheduler{width: 8}, 0,
		play{stage: 3, takes: time.Second, got: unjudged, want: passed, doubtful: true, capacity: 1},
		play{stage: 4, takes: time.Minute, got: passed, want: passed})
	assert.Len(t, h.stages, 3)

	plays := slices.Repeat([]play{{stage: 4, takes: time.Minute, got: unjudged, want: skipped, doubtful: true}}, 100)
	plays[0].want = unjudged
	assert.Less(t, schedule(t, &scheduler{width: 8}, 0, plays...).took, 4*time.Minute, "it must give up on a machine that stays busy")
}

// Each of three trials ends its first two plays in every possible way, and passes any later one.
func TestScheduler_EveryHistory(t *testing.T) {
	histories := [][]error{{}, {new(failure)}}
	for _, doubt := range []error{errBusy, &failure{timed: true}} {
		for _, second := range []error{errFinished, errBusy, &failure{timed: true}, new(failure)} {
			histories = append(histories, []error{doubt, second})
		}
	}
	n := len(histories)
	synctest.Test(t, func(t *testing.T) {
		for _, stages := range [][]int{{1, 1, 1}, {1, 1, 2}, {1, 2, 2}, {1, 2, 3}} {
			for i := range n * n * n {
				for _, width := range []int{1, 3} {
					checkHistory(t, &scheduler{width: width, current: 2}, stages, histories[i%n], histories[i/n%n], histories[i/n/n])
				}
			}
		}
	})
}

// checkHistory plays trials of the given stages, whose plays end with the given causes, and checks the verdict.
func checkHistory(t *testing.T, s *scheduler, stages []int, causes ...[]error) {
	t.Helper()
	var trials []*trial
	for _, stage := range stages {
		trials = append(trials, &trial{Stage: stage})
	}
	var running atomic.Int32
	var proven atomic.Bool
	plays, alone := make([]int, len(trials)), make([]bool, len(trials))
	s.interval = func() time.Duration { return 0 }
	s.play = func(ctx context.Context, each *trial) {
		i := slices.Index(trials, each)
		running.Add(1)
		defer running.Add(-1)
		sleep(t.Context(), time.Millisecond)
		alone[i], each.cause = running.Load() == 1, errFinished
		if !sleep(ctx, time.Duration(len(trials)-i)*time.Second) {
			each.cause = errSkipped
		} else if plays[i]++; plays[i] <= len(causes[i]) {
			each.cause = causes[i][plays[i]-1]
		}
		each.judge(false, false)
		proven.CompareAndSwap(false, each.failedForCertain())
	}
	allPass := s.playAll(t.Context(), "", trials)
	require.Equal(t, countPasses(trials) == len(trials), allPass)
	require.Equal(t, allPass, decisive(trials) == nil, "a run that doesn't pass needs a reason")
	hasFailure := false
	for i, each := range trials {
		if each.outcome == failed {
			hasFailure = true
			require.True(t, !each.doubtful || alone[i], "a doubtful failure counts only if it was played alone")
		}
	}
	require.True(t, hasFailure || !proven.Load(), "a certain failure must fail the run")
}
