package planning_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

func TestLane_UsesItsAllowance(t *testing.T) {
	for _, limit := range []semaphore.Limit{{PerSecond: 1.0 / 3600}, {PerSecond: 1.0 / 60}, {PerSecond: 25}, {PerSecond: 500},
		{InProgress: 1}, {InProgress: 20}, {InProgress: 20, PerSecond: 25}} {
		for _, takes := range []time.Duration{time.Millisecond, 1100 * time.Millisecond, time.Hour} {
			t.Run(fmt.Sprint(limit, takes), func(t *testing.T) {
				most := limit.Permits()
				gap, calls := max(limit.Interval(), takes/time.Duration(most)), max(200, 2*most)
				if limit.Interval() > time.Second {
					calls = 20
				} else if limit.InProgress == 0 || takes == time.Hour {
					if testing.Short() {
						t.Skip("simulates thousands of calls, or days")
					}
				}
				w := newWorld(limit)
				w.takes = takes
				w.postMany("", 2*calls)
				for round := range 4 {
					w.run(gap * time.Duration(calls) / 4)
					w.lead()
					for _, c := range w.queue[len(w.starts)+round*calls/10:][:calls/10] { // cancel the next tenth
						w.left[c.ID] = true
					}
				}
				assert.GreaterOrEqual(t, len(w.starts), calls*9/10)
				assert.LessOrEqual(t, len(w.starts), calls+most)
				if last := w.starts[len(w.starts)-1]; limit.PerSecond > 0 {
					assert.LessOrEqual(t, float64(len(w.starts)-1), last.began.Sub(w.starts[0].began).Seconds()*limit.PerSecond+1e-6)
				}
			})
		}
	}
}

func TestLane_ReadsAFewRowsPerCall(t *testing.T) {
	for _, backlog := range []int{2000, 20_000} {
		for _, limit := range []semaphore.Limit{{PerSecond: 1}, {PerSecond: 500}, {InProgress: 20}} {
			w := newWorld(limit)
			w.takes = 100 * time.Millisecond
			w.postMany("", backlog)
			for len(w.starts) < 1000 {
				w.run(time.Second)
			}
			assert.Less(t, w.rows, 20*len(w.starts), "%+v", limit)
		}
	}
}

func TestLane_PassesOverTheBacklogOfABusyReceiver(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 5})
	w.takes, w.receiver("mailer").busy = time.Millisecond, true
	w.postMany("mailer", 20_000)
	w.post("other")
	w.run(2 * time.Second)
	require.Len(t, w.starts, 1)

	w.rows = 0
	for i := range 60 {
		w.post(strconv.Itoa(i))
		w.run(2 * time.Second)
		require.Len(t, w.starts, i+2)
	}
	assert.Less(t, w.rows/120, 1000, "rows per second")

	w.setBusy("mailer", false)
	w.run(time.Second)
	assert.Equal(t, "mailer.1", w.starts[61].ID)
}

// The receiver handles its mailbox only every three seconds, while others always have a call waiting.
func TestLane_WaitsForAReceiverWithALongMailbox(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 2})
	w.takes = 100 * time.Millisecond
	w.post("slow")
	w.postMany("", 1000)
	for range 3 {
		w.setBusy("slow", true)
		w.run(3 * time.Second)
		w.setBusy("slow", false)
	}
	assert.Equal(t, 1, w.attemptsAt("slow.1"))
}

func TestLane_AnOutageKeepsTheOrderAndUsesNoTurn(t *testing.T) {
	w := newWorld(semaphore.Limit{PerSecond: 1.0 / 60})
	w.takes = time.Second
	w.postMany("", 50)
	for outage := range 2 {
		for i := range 50 {
			w.receiver(strconv.Itoa(i)).down = outage == 0
		}
		w.run(10 * time.Second)
	}
	w.run(49 * time.Minute)
	require.Len(t, w.starts, 50)
	for i, a := range w.starts {
		assert.Equal(t, strconv.Itoa(i), a.Receiver)
	}
}

func TestLane_ReleasesACallThatNeverGetsThrough(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 1})
	w.takes, w.receiver("dead").down = time.Second, true
	w.post("dead")
	w.postMany("", 100)
	w.run(3 * time.Minute)
	assert.Zero(t, w.waiting())
	assert.Equal(t, 1, w.released)
	assert.Len(t, w.starts, 100)
}

func TestLane_PassesOverManyReceiversQuickly(t *testing.T) {
	for _, tc := range []struct {
		fault     receiver
		receivers int
		within    time.Duration
	}{
		{receiver{down: true}, 500, time.Second},
		{receiver{busy: true}, 50, 6 * time.Second},
		{receiver{busy: true}, 500, 12 * time.Second},
	} {
		w := newWorld(semaphore.Limit{InProgress: 1})
		w.postMany("", tc.receivers+1)
		for i := range tc.receivers {
			*w.receiver(strconv.Itoa(i)) = tc.fault
		}
		w.run(tc.within)
		assert.Len(t, w.starts, 1, "%+v", tc)
	}
}

func TestLane_WakesFewReceiversThatAreSlowToStart(t *testing.T) {
	for _, limit := range []semaphore.Limit{{InProgress: 10}, {PerSecond: 20}} {
		for _, groups := range []int{1, 5} {
			w := newGroupedWorld(limit, tenantOf)
			for i := range 1000 {
				w.postMany(strconv.Itoa(i%groups)+"/", 1)
				*w.receiver(w.queue[i].Receiver) = receiver{busy: true, starting: true}
			}
			w.run(10 * time.Second)
			woken := 0
			for _, r := range w.receivers {
				woken += len(r.mailbox)
			}
			assert.LessOrEqual(t, woken, 260, "%+v with %d groups: 20 each second, and 50 in a hurry", limit, groups)
		}
	}
}

func TestLane_GivesABlockingReceiverOnePlace(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 5})
	w.takes, w.blocking = 50*time.Millisecond, true
	w.postMany("mailer", 5000)
	w.postMany("", 2000)
	w.run(20 * time.Second)
	assert.Greater(t, len(w.starts), 1800)
	assert.Less(t, w.rows, 30_000)
}

func TestLane_StartsCallsHoweverSlowEachStepIs(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 3})
	w.takes, w.latency = time.Hour, 3*time.Second
	w.postMany("", 5)
	w.run(time.Minute)
	assert.Len(t, w.starts, 3)
}

func TestLane_SlowReceiversKeepTheRate(t *testing.T) {
	w := newWorld(semaphore.Limit{PerSecond: 5})
	w.takes = time.Millisecond
	w.postMany("", 400)
	for i := range 400 {
		w.receiver(strconv.Itoa(i)).busy = true
	}
	for range 115 { // each takes three seconds to start
		for name, r := range w.receivers {
			if len(r.mailbox) > 0 && r.busy {
				r.running++ // counts the ticks meanwhile
			}
			if r.busy && r.running == 15 {
				w.setBusy(name, false)
			}
		}
		w.run(200 * time.Millisecond)
	}
	assert.InDelta(t, 100, len(w.starts), 10)

	for name := range w.receivers { // those that wait claim together
		w.setBusy(name, false)
	}
	for i, a := range w.starts[1:] {
		assert.GreaterOrEqual(t, a.began.Sub(w.starts[i].began), 150*time.Millisecond)
	}
}

func TestLane_ALongCallKeepsItsPlaceThroughEveryInterruption(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 1})
	w.postMany("", 2)
	for range 20 {
		w.run(20 * time.Second)
		w.end(0, true)
	}
	assert.Equal(t, 20, w.attemptsAt("0.1"))
}

func TestLane_WaitsForAnInterruptedReceiverToMove(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 1})
	w.postMany("", 2)
	w.run(20 * time.Second)
	w.setBusy("0", true)
	w.end(0, true)
	w.run(2 * time.Second)
	w.setBusy("0", false)
	assert.Equal(t, 2, w.attemptsAt("0.1"))
}

// The planner believes in a limit of 100, because the member's last update had that.
func TestLane_ALoweredLimitCausesFewRefusals(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 100})
	w.takes = time.Second
	w.postMany("", 5000)
	w.run(3 * time.Second)
	w.limit.InProgress = 2
	w.run(time.Minute)
	assert.LessOrEqual(t, w.refusals, 100)
	assert.InDelta(t, 400+120, len(w.starts), 5)
}

// Forty receivers handle their mailboxes only every so often.
func TestLane_BusyReceiversCostLittleAndGetTheirTurns(t *testing.T) {
	for _, every := range []time.Duration{3 * time.Second, 40 * time.Second} {
		for _, places := range []int{1, 4} {
			w := newWorld(semaphore.Limit{InProgress: places})
			w.takes = 100 * time.Millisecond
			for i := range 40 {
				w.receiver(fmt.Sprint("busy", i)).busy = true
				w.postMany(fmt.Sprint("busy", i), 2)
			}
			w.postMany("", 6000*places)
			for i := 0; w.now.Sub(w.queue[0].Queued) < 10*time.Minute; i++ {
				w.run(every/40 + time.Microsecond)
				w.setBusy(fmt.Sprint("busy", i%40), false)
				w.setBusy(fmt.Sprint("busy", i%40), true)
			}
			busy := 0
			for _, a := range w.starts {
				if strings.HasPrefix(a.Receiver, "busy") {
					busy++
				}
			}
			assert.Greater(t, len(w.starts), 3600*places, "every %v with %d places", every, places)
			assert.Positive(t, busy, "every %v with %d places", every, places)
			t.Log(every, places, len(w.starts), busy)
		}
	}
}

func TestLane_OffersSeveralCallsOfOneReceiverAtOnce(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 100})
	w.postMany("mailer", 50)
	w.lane.OnMethodAsync()
	w.receiver("mailer").busy = true
	w.run(time.Millisecond)
	assert.Greater(t, len(w.receiver("mailer").mailbox), 10)
}

func TestLane_WaitsForAReceiverAfterAChangeOfMembers(t *testing.T) {
	w := newWorld(semaphore.Limit{InProgress: 1})
	w.postMany("", 2)
	w.lane.OnMembersChanged(w.now)
	w.setBusy("0", true)
	w.run(2 * time.Second)
	w.setBusy("0", false)
	require.Len(t, w.starts, 1)
	assert.Equal(t, "0", w.starts[0].Receiver)
}
