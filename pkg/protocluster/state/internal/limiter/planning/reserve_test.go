package planning_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// Five receivers handle their mailboxes only between long handlers, while healthy calls always wait. This tries every sort of limit with
// every pair of handler times: each busy receiver gets its turn, and the limit is still used.
func TestReservations_ServeEveryBusyReceiverCheaply(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates days")
	}
	const lasts, takes, tick = 100 * time.Minute, 4 * time.Second, 250 * time.Millisecond
	handlers := []time.Duration{tick, 3 * tick, 3 * time.Second, 40 * time.Second, 110 * time.Second}
	for limit, allowance := range map[semaphore.Limit]time.Duration{
		{InProgress: 1}: lasts / takes, {InProgress: 4}: 4 * lasts / takes, {InProgress: 100, PerGroup: 1}: lasts / takes,
		{PerSecond: 0.2}: lasts / (5 * time.Second),
	} {
		for i, first := range handlers {
			for _, second := range handlers[i:] {
				t.Run(fmt.Sprint(limit, first, second), func(t *testing.T) {
					w := newGroupedWorld(limit, tenantOf)
					w.takes = takes
					w.postMany("a/", 5)
					w.postMany("a/healthy/", int(allowance)+100)
					w.alternate(lasts, tick, first, second)
					busy := 0
					for _, a := range w.starts {
						if !strings.Contains(a.Receiver, "healthy") {
							busy++
						}
					}
					assert.Equal(t, 5, busy)
					assert.Greater(t, float64(len(w.starts)), 0.85*float64(allowance))
				})
			}
		}
	}
}

// alternate lets d pass, while each of the first five receivers runs handlers of the two lengths in turn.
func (w *world) alternate(d, tick time.Duration, lengths ...time.Duration) {
	var handled [5]int
	var free [5]time.Duration
	for elapsed := time.Duration(0); elapsed < d; elapsed += tick {
		for i := range free {
			if elapsed >= free[i] {
				w.setBusy(w.queue[i].Receiver, false)
				w.setBusy(w.queue[i].Receiver, true)
				free[i] = elapsed + lengths[(handled[i]+i)%len(lengths)]
				handled[i]++
			}
		}
		w.run(tick)
	}
}
