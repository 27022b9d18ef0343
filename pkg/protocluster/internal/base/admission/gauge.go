package admission

import (
	"slices"
	"time"
)

const (
	// window is the unit of measurement. A stay counts as recent for one to two windows.
	window = 200 * time.Millisecond
	// The pace is the median of the last three spans in which entries have left, so that neither a pause nor
	// two batches that end together affect it.
	span        = 300 * time.Millisecond
	medianSpans = 3
	// meanSpans is the number of spans in the mean pace of a queue that yields. Several in a row may hold only a small batch.
	meanSpans = 6
	// A span with surge times as many entries replaces the others, because large batches are faster per entry.
	surge = 3
	// fullSpan is the number of entries in a span from which the pace is that of full batches.
	fullSpan = 256
	// latencyWindow is how long the shortest stay counts as the latency.
	latencyWindow = 2 * time.Second
)

// A gauge measures how fast a queue drains, and how long its entries stay.
type gauge struct {
	// yields is set if the entries also wait for those of another queue, as loads do for batches of saves. A small batch that
	// has waited behind a large one makes the median pace far too slow, so the mean counts if that is faster.
	yields bool

	moved time.Time // when an entry last left, or arrived at the empty queue

	lastServed time.Time     // when an entry was last served
	lastStay   time.Duration // of that entry

	stuck int // entries that the last one to leave has overtaken, such as saves of a locked row; never negative

	spanBegan time.Time
	outflows  [meanSpans]outflow // latest first; only spans before the first entry are empty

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

// pace returns the time per entry, or zero if that is unknown.
func (o outflow) pace() time.Duration { return o.took / time.Duration(max(o.entries, 1)) }

// resume records that the queue has been idle until now. After a long rest, earlier stays no longer count.
func (g *gauge) resume(now time.Time) {
	if now.Sub(g.moved) > max(window, g.longest()) {
		g.stays = [2]time.Duration{}
	}
	g.moved = now
	g.stuck = 0
}

// served implements Queue.Served.
func (g *gauge) served(now time.Time, n, position int, stayed time.Duration) {
	if now.Sub(g.spanBegan) >= span {
		copy(g.outflows[1:], g.outflows[:])
		g.outflows[0] = outflow{}
		g.spanBegan = now
	}
	g.outflows[0].entries += n
	g.outflows[0].took += now.Sub(g.moved)
	g.moved = now
	g.lastServed = now
	g.lastStay = stayed
	g.stayed(now, stayed)

	// An entry that took about the latency has not waited for those before it. A long latency may include
	// waiting, so it is capped.
	g.stuck = 0
	if overtook := stayed < min(g.latency, 2*MinWait)+MinWait/4; overtook {
		g.stuck = position - 1
	}

	// The latency is the shortest recent stay in a short queue.
	replaces := stayed <= g.latency || now.Sub(g.latencyAt) > latencyWindow
	if position <= minLength && replaces {
		g.latency = stayed
		g.latencyAt = now
	}
}

// stayed records that an entry has been in the queue for d.
func (g *gauge) stayed(now time.Time, d time.Duration) {
	if now.Sub(g.windowBegan) >= window {
		g.stays = [2]time.Duration{0, g.stays[0]}
		g.windowBegan = now
	}
	g.stays[0] = max(g.stays[0], d)
}

// stalled returns the time for which no entry has left.
func (g *gauge) stalled(now time.Time) time.Duration { return now.Sub(g.moved) }

// longest returns the longest recent stay of an entry that has left.
func (g *gauge) longest() time.Duration { return max(g.stays[0], g.stays[1]) }

// observed is like longest, but also counts the time for which no entry has left.
func (g *gauge) observed(now time.Time) time.Duration { return max(g.longest(), g.stalled(now)) }

// hasFullBatches reports whether the pace is unlikely to improve with larger batches.
func (g *gauge) hasFullBatches() bool { return g.outflows[1].entries >= fullSpan }

// steady reports whether the last spans agree on the pace, which they don't after a stall or while the batches grow.
func (g *gauge) steady() bool {
	a, b, c := g.outflows[0].pace(), g.outflows[1].pace(), g.outflows[2].pace()
	return min(a, b, c) > usable(max(a, b, c))
}

// pace returns the recent time per entry.
func (g *gauge) pace() time.Duration {
	var paces [medianSpans]time.Duration
	for i := range paces {
		paces[i] = g.outflows[i].pace()
	}
	if earlier := max(g.outflows[1].entries, g.outflows[2].entries); g.outflows[0].entries >= surge*earlier {
		return paces[0]
	}
	slices.Sort(paces[:])
	if !g.yields {
		return paces[1]
	}
	var all outflow
	for _, o := range g.outflows {
		all = outflow{all.entries + o.entries, all.took + o.took}
	}
	return min(paces[1], all.pace())
}

// estimate returns the stay of an entry that finds length others in the queue.
func (g *gauge) estimate(length int) time.Duration { return time.Duration(length+1) * g.pace() }

// expected returns as much of the estimate as an observed stay supports: the latency, and lead times the rest.
func (g *gauge) expected(length int, observed time.Duration, lead int) time.Duration {
	latency := min(g.latency, observed)
	return min(g.estimate(length), latency+time.Duration(lead)*(observed-latency))
}
