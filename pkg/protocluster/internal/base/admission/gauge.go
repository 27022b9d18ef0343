package admission

import (
	"slices"
	"time"
)

const (
	// A stay counts as recent for one to two windows.
	window = 200 * time.Millisecond
	// The pace is the median of the last three spans in which entries have left, so that neither a pause nor
	// two batches that end together affect it.
	span = 300 * time.Millisecond
	// A span with surge times as many entries replaces the others, because large batches are faster per entry.
	surge = 3
	// latencyWindow is how long the shortest stay counts as the latency.
	latencyWindow = 2 * time.Second
)

// A gauge measures how fast a queue drains, and how long its entries stay.
type gauge struct {
	moved time.Time // when an entry last left, or arrived at the empty queue

	stuck int // entries that the last one to leave has overtaken, such as saves of a locked row

	spanBegan time.Time
	outflows  [3]outflow // latest first

	windowBegan time.Time
	stays       [2]time.Duration // the longest in the current and the previous window

	latency   time.Duration // the part of a stay that is not spent waiting for other entries
	latencyAt time.Time     // when it was measured
}

// An outflow is the entries that have left in one span, and the time that serving them took.
type outflow struct {
	entries int
	took    time.Duration
}

func (g *gauge) resume(now time.Time) {
	if now.Sub(g.moved) > max(window, g.longest()) {
		g.stays = [2]time.Duration{}
	}
	g.moved, g.stuck = now, 0
}

func (g *gauge) served(now time.Time, n, place int, stayed time.Duration) {
	if now.Sub(g.spanBegan) >= span {
		copy(g.outflows[1:], g.outflows[:])
		g.spanBegan, g.outflows[0] = now, outflow{}
	}
	g.outflows[0], g.moved = outflow{g.outflows[0].entries + n, g.outflows[0].took + now.Sub(g.moved)}, now
	if g.stuck = 0; stayed < min(g.latency, 2*minStay)+minStay/4 {
		g.stuck = place - 1
	}
	if g.stayed(now, stayed); place <= minLength && (stayed <= g.latency || now.Sub(g.latencyAt) > latencyWindow) {
		g.latency, g.latencyAt = stayed, now
	}
}

func (g *gauge) stayed(now time.Time, d time.Duration) {
	if now.Sub(g.windowBegan) >= window {
		g.windowBegan, g.stays = now, [2]time.Duration{0, g.stays[0]}
	}
	g.stays[0] = max(g.stays[0], d)
}

// longest returns the longest recent stay of an entry that has left.
func (g *gauge) longest() time.Duration { return max(g.stays[0], g.stays[1]) }

// observed is like longest, but also counts the time for which no entry has left.
func (g *gauge) observed(now time.Time) time.Duration { return max(g.longest(), now.Sub(g.moved)) }

// estimate returns the stay of an entry that finds length others in the queue.
func (g *gauge) estimate(length int) time.Duration {
	var paces [len(g.outflows)]time.Duration // one that is unknown counts as zero
	for i, o := range g.outflows {
		paces[i] = o.took / time.Duration(max(o.entries, 1))
	}
	pace := paces[0]
	if o := g.outflows; o[1].entries > 0 && o[0].entries < surge*max(o[1].entries, o[2].entries) {
		slices.Sort(paces[:])
		pace = paces[1]
	}
	return time.Duration(length+1) * pace
}
