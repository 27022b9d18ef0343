package page

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/histogram"
)

// maxPoints is the number of seconds shown in the charts.
const maxPoints = 120

// counters is a snapshot of a node's counters.
type counters struct {
	system                     string
	at                         time.Time
	requests                   uint64
	failures, unknown, handled uint64
	shed                       uint64
	latency, saves             histogram.Counts
}

func count(s pollResult) counters {
	r := s.Reply
	c := counters{system: r.GetSystem(), at: s.Answered, failures: r.GetFailures(), unknown: r.GetUnknown(), handled: r.GetHandled()}
	copy(c.latency[:], r.GetLatency())
	copy(c.saves[:], r.GetSaves())
	c.requests, c.shed = c.latency.Total(), r.GetShed()
	return c
}

// since returns the increase since before. If the node has restarted, that is all of c.
func (c counters) since(before counters) counters {
	if c.system != before.system {
		return c
	}
	c.requests -= min(c.requests, before.requests)
	c.failures -= min(c.failures, before.failures)
	c.unknown -= min(c.unknown, before.unknown)
	c.handled -= min(c.handled, before.handled)
	c.shed -= min(c.shed, before.shed)
	c.latency, c.saves = c.latency.Since(before.latency), c.saves.Since(before.saves)
	return c
}

// rates turns the nodes' counters into chart points.
type rates struct {
	at     time.Time           // time of the last point
	before map[string]counters // counters at that time, by address
	points []survey.Point      // oldest first; copy-on-write
	each   map[string]float64  // messages per second, by address
}

// add appends a point if a second has passed. A node's first report serves only as its
// baseline.
func (r *rates) add(now time.Time, all map[string]pollResult) {
	if now.Sub(r.at) < time.Second {
		return
	}
	first := r.at.IsZero()
	var p survey.Point
	var latency, saves histogram.Counts
	next, each := make(map[string]counters, len(all)), make(map[string]float64, len(all))
	for address, s := range all {
		if s.Reply == nil {
			continue
		}
		c := count(s)
		next[address] = c
		before, known := r.before[address]
		if !known {
			continue
		}
		seconds := c.at.Sub(before.at).Seconds()
		if seconds <= 0 {
			continue // no new report
		}
		d := c.since(before)
		p.Requests += float64(d.requests) / seconds
		p.Ended += d.requests
		p.Failures += d.failures
		p.Unknown += d.unknown
		each[address] = float64(d.handled) / seconds
		p.Handled += each[address]
		p.Shed += d.shed
		latency, saves = latency.And(d.latency), saves.And(d.saves)
	}
	r.at, r.before, r.each = now, next, each
	if first {
		return
	}
	p.At, p.Median, p.Slow = now.UnixMilli(), display.Milliseconds(latency.Quantile(0.5)), display.Milliseconds(latency.Quantile(0.99))
	p.SaveLatency = saves.Quantile(0.99)
	kept := r.points[max(0, len(r.points)+1-maxPoints):]
	r.points = append(slices.Clip(kept), p)
}
