package monitor

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// workMetrics exports the census of posted and scheduled calls. One member takes it for each database. It also exports
// the lag of all background work, and the outcomes of the node's own attempts.
type workMetrics struct{ calls, oldest, remaining, stalled, lag, attempts *prometheus.Desc }

func newWorkMetrics() workMetrics {
	return workMetrics{
		calls: describe("calls", "Posted and scheduled calls, by status. Estimated for a kind with over 1,000. Aggregate with max.",
			"kind", "method", "status"),
		oldest: describe("oldest_call_seconds", "How long the oldest call with a status has been running, queued or failing, "+
			"or else past its due time.", "kind", "method", "status"),
		remaining: describe("queue_remaining_seconds", "Estimated time until the calls that wait for a method's limit are done.",
			"kind", "method"),
		stalled: describe("queue_stalled_seconds", "For how much longer than usual none of a method's queued calls has started.",
			"kind", "method"),
		lag: describe("work_lag_seconds", "How long a kind's oldest overdue work has been waiting. The work is calls, reminders, "+
			"projection or index. Aggregate with max.", "kind", "work"),
		attempts: describe("limited_attempts_total", "Attempts at the calls of a limited method on this node. The outcome is "+
			"succeeded or failed. Final errors and interruptions are not counted.", "kind", "method", "outcome"),
	}
}

func (m workMetrics) describe(to chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{m.calls, m.oldest, m.remaining, m.stalled, m.lag, m.attempts} {
		to <- desc
	}
}

func (m workMetrics) collect(to chan<- prometheus.Metric, measured *inspect.Node) {
	for b, lag := range measured.Lags() {
		to <- prometheus.MustNewConstMetric(m.lag, prometheus.GaugeValue, lag.Seconds(), b.Kind, b.Work)
	}
	for of, n := range measured.Attempts.ByMethod() {
		to <- prometheus.MustNewConstMetric(m.attempts, prometheus.CounterValue, float64(n.Succeeded), of.Kind, of.Method, "succeeded")
		to <- prometheus.MustNewConstMetric(m.attempts, prometheus.CounterValue, float64(n.Failed), of.Kind, of.Method, "failed")
	}
	work := measured.Work()
	for i := range work {
		w := &work[i]
		gauge := func(desc *prometheus.Desc, value float64, status ...string) {
			to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, append([]string{w.Kind, w.Method}, status...)...)
		}
		for status, t := range w.ByStatus {
			gauge(m.calls, float64(t.Count), callstatus.Status(status).String())
			gauge(m.oldest, t.Oldest.Seconds(), callstatus.Status(status).String())
		}
		gauge(m.remaining, w.Remaining.Seconds())
		gauge(m.stalled, w.Stalled.Seconds())
	}
}
