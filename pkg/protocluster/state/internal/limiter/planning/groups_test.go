package planning_test

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

func TestGroups_ACallWaitsForOneRoundBehindAnyBacklog(t *testing.T) {
	if testing.Short() {
		t.Skip("has a large backlog")
	}
	w := newGroupedWorld(semaphore.Limit{InProgress: 4}, tenantOf)
	w.takes = time.Second
	w.postMany("large/", 100_000)
	w.postMany("other/", 1000)
	for i := range 10 {
		if w.run(3300 * time.Millisecond); i == 5 {
			w.lead()
		}
		before := len(w.starts)
		w.post("small/" + strconv.Itoa(i))
		w.run(time.Second)
		require.Equal(t, 1, w.attemptsAt(w.queue[len(w.queue)-1].ID), "call %d", i)
		assert.LessOrEqual(t, len(w.starts)-before, 4)
	}
}

func TestGroups_OneAloneUsesTheWholeLimitUnlessItHasItsOwn(t *testing.T) {
	for perGroup, want := range map[int]int{0: 10, 3: 3} {
		w := newGroupedWorld(semaphore.Limit{InProgress: 10, PerGroup: perGroup}, tenantOf)
		w.postMany("a/", 100)
		w.run(time.Minute)
		assert.Len(t, w.running, want)
		assert.Zero(t, w.refusals)
		w.postMany("b/", 2)
		w.run(time.Second)
		assert.Len(t, w.running, min(want+2, 10))
	}
}

func TestGroups_CostDependsOnNeitherTheBacklogNorTheirNumber(t *testing.T) {
	if !soak.Long() {
		t.Skip("has large backlogs")
	}
	for _, groups := range []int{1, 100, 10_000} {
		for _, backlog := range []int{10_000, 100_000} {
			for _, mixed := range []bool{true, false} {
				w := newGroupedWorld(semaphore.Limit{InProgress: 20}, tenantOf)
				w.takes = 50 * time.Millisecond
				for i := range backlog {
					group := i * groups / backlog
					if mixed {
						group = i % groups
					}
					w.postMany(strconv.Itoa(group)+"/", 1)
				}
				w.run(time.Duration(backlog)*w.takes/20 + time.Second)
				require.Zero(t, w.waiting())
				assert.Less(t, w.rows, 12*backlog, "%d groups, mixed: %t", groups, mixed)
				t.Log(groups, backlog, mixed, float64(w.rows)/float64(backlog))
			}
		}
	}
}

// Whatever the order of arrival, each call starts once, in its group's order, and no group gets two turns while another waits.
func TestGroups_TakeTurnsInRandomQueues(t *testing.T) {
	for seed := range uint64(10) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			w := newGroupedWorld(semaphore.Limit{InProgress: 1 + rng.IntN(8)}, tenantOf)
			w.takes = 10 * time.Millisecond
			groups := 2 + rng.IntN(20)
			for range 30 {
				w.postMany(strconv.Itoa(rng.IntN(groups))+"/", 1+rng.IntN(1+rng.IntN(2)*rng.IntN(3000)))
			}
			left := make(map[string]int)
			for _, c := range w.queue {
				left[tenantOf(c.Receiver)]++
			}
			w.run(time.Duration(len(w.queue))*w.takes + time.Second)
			require.Len(t, w.starts, len(w.queue))
			last, turns := make(map[string]time.Time), make(map[string]int)
			for i, a := range w.starts {
				g := tenantOf(a.Receiver)
				require.True(t, a.Queued.After(last[g]))
				last[g], turns[g], left[g] = a.Queued, turns[g]+1, left[g]-1
				for other, n := range left {
					if ahead := turns[g] - turns[other]; n > 0 && ahead > 2+w.limit.InProgress { // the first starts precede the first scan
						require.Fail(t, "unfair", "after %d starts, %s is %d turns ahead of %s", i, g, ahead, other)
					}
				}
			}
		})
	}
}

func TestGroups_ASilentOneCostsTheOthersLittle(t *testing.T) {
	w := newGroupedWorld(semaphore.Limit{InProgress: 4}, tenantOf)
	w.takes = 100 * time.Millisecond
	w.postMany("silent/", 1000)
	for _, c := range w.queue {
		w.receiver(c.Receiver).busy = true
	}
	w.postMany("healthy/", 400)
	w.run(14 * time.Second)
	assert.Len(t, w.starts, 400)
}

func TestGroups_WaitingIsFree(t *testing.T) {
	w := newGroupedWorld(semaphore.Limit{InProgress: 10, PerGroup: 1}, tenantOf)
	w.takes = 10 * time.Second
	w.postMany("a/", 3000)
	w.run(10 * time.Second)
	w.rows = 0
	w.run(time.Hour)
	assert.Less(t, w.rows/3600, 10, "rows per second")
}

// The leader has no groups yet, and a new member has a limit for each.
func TestGroups_TheLimitOfANewMemberDoesNotApplyToAll(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 20})
	w.sem.Apply(semaphore.Update{Member: "new", Serial: 1, Limit: semaphore.Limit{InProgress: 20, PerGroup: 1}}, w.now)
	w.lead()
	w.postMany("", 40)
	w.run(time.Second)
	assert.Len(t, w.running, 20)
}
