package monitor

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// collector exports the metrics of one node.
type collector struct {
	node    *cluster.Cluster
	metrics []metric
	descs   []*prometheus.Desc // parallel to metrics
	latency *prometheus.Desc
	kinds   *prometheus.Desc // latency by kind
	saves   *prometheus.Desc
	paused  *prometheus.Desc
	work    workMetrics

	lost, deadLetters atomic.Uint64 // counted since NewCollector
}

// NewCollector returns a collector of node's metrics, for use with your own registry.
// Create it before the node joins, so that it sees every event. To register several nodes
// in one process, distinguish them with [prometheus.WrapRegistererWith].
func NewCollector(node *cluster.Cluster) prometheus.Collector {
	c := &collector{node: node, metrics: metrics(), work: newWorkMetrics()}
	for _, m := range c.metrics {
		if m.label == "" {
			c.descs = append(c.descs, describe(m.name, m.help))
		} else {
			c.descs = append(c.descs, describe(m.name, m.help, m.label))
		}
	}
	c.latency = describe("request_duration_seconds", "Latency of requests made by this node, including failed ones. "+
		"The sum is estimated from the buckets.")
	c.kinds = describe("kind_request_duration_seconds", "Latency of requests made by this node, by target kind.", "kind")
	c.saves = describe("state_save_duration_seconds", "Latency of saves to the state store, including retries.")
	c.paused = describe("paused_seconds", "How long an operator has paused a kind's background work, or one method of it. "+
		"Absent if nothing is paused. Aggregate with max.", "kind", "method")
	node.System().Events().Subscribe(c.onEvent)
	return c
}

func describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("protocluster_"+name, help, labels, nil)
}

func (c *collector) onEvent(event any) {
	switch e := event.(type) {
	case *actor.DeadLetter:
		c.deadLetters.Add(1)
	case *cluster.MemberLeft:
		if e.Lost {
			c.lost.Add(1)
		}
	}
}

// Describe implements prometheus.Collector.
func (c *collector) Describe(to chan<- *prometheus.Desc) {
	for _, desc := range c.descs {
		to <- desc
	}
	to <- c.latency
	to <- c.kinds
	to <- c.saves
	to <- c.paused
	c.work.describe(to)
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(to chan<- prometheus.Metric) {
	now := &scrapeState{node: c.node, stats: c.node.Stats(), kinds: c.node.KindStats(), view: c.node.View(),
		measured: inspect.Of(c.node), lost: c.lost.Load(), deadLetters: c.deadLetters.Load()}
	for i, m := range c.metrics {
		kind := prometheus.GaugeValue
		if m.counter {
			kind = prometheus.CounterValue
		}
		for label, value := range m.values(now) {
			if m.label == "" {
				to <- prometheus.MustNewConstMetric(c.descs[i], kind, value)
			} else {
				to <- prometheus.MustNewConstMetric(c.descs[i], kind, value, label)
			}
		}
	}
	to <- histogram(c.latency, now.stats.Latency)
	to <- histogram(c.saves, now.measured.Saves.Counts())
	for kind, stats := range now.kinds {
		to <- histogram(c.kinds, stats.Latency, kind)
	}
	c.work.collect(to, now.measured)
	for _, p := range now.measured.Pauses() {
		to <- prometheus.MustNewConstMetric(c.paused, prometheus.GaugeValue, max(time.Since(p.Since), 0).Seconds(), p.Kind, p.Method)
	}
}

// Histogram bounds are powers of two in microseconds. Each bucket combines two buckets of
// a cluster.Latency.
const (
	firstOctave = 6  // 64 µs
	lastOctave  = 24 // 17 s
)

// histogram converts latency to a Prometheus histogram.
func histogram(desc *prometheus.Desc, latency cluster.Latency, labels ...string) prometheus.Metric {
	buckets := make(map[float64]uint64)
	var count uint64
	var sum float64
	for i, n := range latency { // bucket i ends at 2^(i/2) µs
		count += n
		sum += float64(n) * math.Exp2(float64(i)/2-0.25) / 1e6
		if octave := i / 2; i%2 == 0 && octave >= firstOctave && octave <= lastOctave {
			buckets[math.Exp2(float64(octave))/1e6] = count
		}
	}
	return prometheus.MustNewConstHistogram(desc, count, sum, buckets, labels...)
}
