package admission_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// A codel is a mailbox that rejects requests at its head by the CoDel rule of Nichols and Jacobson.
type codel struct {
	*simulation

	target, interval time.Duration
	eager            bool // reject every request above the target, since callers do not slow down as TCP does

	busyUntil time.Duration
	dropAt    time.Duration // zero while the delay is below the target
	drops     int
	lastDrop  time.Duration
}

// arrive decides at once what happens at the request's turn, which depends only on earlier requests.
func (c *codel) arrive(r *request) {
	turn := max(c.busyUntil, c.now())
	r.ended = turn
	if turn >= r.deadline {
		return
	}
	r.rejected = c.rejects(turn, turn-c.now())
	if !r.rejected {
		r.ended += r.cost
		c.busyUntil = r.ended
	}
}

func (c *codel) rejects(now, waited time.Duration) bool {
	recent := c.drops > 0 && now-c.lastDrop < c.interval
	switch {
	case waited < c.target:
		c.dropAt = 0
		return false
	case c.eager && recent:
	case c.dropAt == 0:
		c.dropAt = now + c.interval
		if now-c.lastDrop > 16*c.interval { // otherwise, resume at the rate that worked
			c.drops = 0
		}
		return false
	case now < c.dropAt:
		return false
	default:
		c.drops++
		c.dropAt += time.Duration(float64(c.interval) / math.Sqrt(float64(c.drops)))
	}
	c.lastDrop = now
	return true
}

// This simulates a mailbox with 10 ms handlers, under overload with 1 s deadlines, and in a burst that fits its 5 s deadlines.
// No setting of a rule that ignores deadlines does well in both. With -v, it prints these figures:
//
//	Rule (target, interval)                            Useful work at 2 and 10 times the capacity   Rejections after the burst
//	Backlog                                            100%, 100%                                   0
//	CoDel (5 ms, 100 ms)                               96%, 75%                                     501
//	CoDel (500 ms, 1 s)                                24%, 0%                                      80
//	Reject everything above the target (500 ms, 5 s)   100%, 100%                                   328
//	The same (4.8 s, 100 ms)                           18%, 0%                                      0
func TestMailboxShedder_ComparedWithCoDel(t *testing.T) {
	meetsGoals := func(name string, start func(*simulation) server) bool {
		run := func(streams ...stream) *simulation {
			return simulate(t, 0, func(s *simulation) { s.offer(start(s), streams...) })
		}
		twice := run(steady(2, 30*sec, 10*ms, sec)).between(10*sec, 30*sec).goodput
		tenfold := run(steady(10, 30*sec, 10*ms, sec)).between(10*sec, 30*sec).goodput
		burst := run(steady(0.8, 30*sec, 10*ms, 5*sec), stream{n: 450, from: sec, cost: 10 * ms, timeout: 5 * sec}).total()
		t.Logf("%s: %.0f%% and %.0f%% of capacity, %d needless rejections", name, 100*twice, 100*tenfold, burst.rejected)
		return min(twice, tenfold) > 0.8 && burst.rejected == 0
	}
	assert.True(t, meetsGoals("Backlog", newMailbox))
	for name, rule := range map[string]codel{
		"CoDel 5ms/100ms":   {target: 5 * ms, interval: 100 * ms},
		"CoDel 500ms/1s":    {target: 500 * ms, interval: sec},
		"eager 100ms/100ms": {target: 100 * ms, interval: 100 * ms, eager: true},
		"eager 500ms/5s":    {target: 500 * ms, interval: 5 * sec, eager: true},
		"eager 4.8s/100ms":  {target: 4800 * ms, interval: 100 * ms, eager: true},
	} {
		assert.False(t, meetsGoals(name, func(s *simulation) server {
			c := rule
			c.simulation = s
			return c.arrive
		}), name)
	}
}
