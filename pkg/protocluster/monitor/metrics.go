package monitor

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// A metric defines one metric family. Names must never change, because users' alert rules
// depend on them.
type metric struct {
	name, help string
	counter    bool                                      // counter rather than gauge
	label      string                                    // empty if the metric has no label
	values     func(now *scrapeState) map[string]float64 // by label value; empty if the metric does not apply
}

// scrapeState is the node's state at the time of a scrape.
type scrapeState struct {
	node              *cluster.Cluster
	stats             cluster.Stats
	kinds             map[string]cluster.KindStats
	measured          *inspect.Node
	view              *cluster.View
	lost, deadLetters uint64
}

// one returns the values of a metric that has no label.
func one[N uint64 | float64](value N) map[string]float64 {
	return map[string]float64{"": float64(value)}
}

func metrics() []metric {
	return slices.Concat(memberMetrics(), messageMetrics(), leaseMetrics(), viewStoreMetrics(), backlogMetrics(), gatewayMetrics())
}

func gatewayMetrics() []metric {
	return []metric{
		{name: "gateway_connections", help: "Open connections to -api and -gateway.",
			values: func(now *scrapeState) map[string]float64 {
				return one(float64(now.measured.Gateways.Connections.Load()))
			}},
		{name: "gateway_streams", help: "Open streams of the node's gateways.",
			values: func(now *scrapeState) map[string]float64 { return one(float64(now.measured.Gateways.Streams.Load())) }},
		{name: "gateway_refusals_total", help: "Callers that the node's gateways refused, by the limit that they were past.", counter: true,
			label: "limit", values: func(now *scrapeState) map[string]float64 {
				refused := make(map[string]float64)
				for l := range inspect.ConnectionLimit + 1 {
					refused[l.String()] = float64(now.measured.Gateways.Refused(l))
				}
				return refused
			}},
	}
}

func memberMetrics() []metric {
	return []metric{
		{name: "ready",
			help: "1 if the node is ready, otherwise 0. See /readyz for the reason.", values: func(now *scrapeState) map[string]float64 {
				if now.node.Ready() != nil {
					return one(0.0)
				}
				return one(1.0)
			}},
		{name: "draining", help: "1 if the member is leaving and within its drain time, otherwise 0.",
			values: func(now *scrapeState) map[string]float64 {
				if now.measured.Draining() {
					return one(1.0)
				}
				return one(0.0)
			}},
		{name: "members",
			help: "Members in the node's view, by status.", label: "status", values: func(now *scrapeState) map[string]float64 {
				members := make(map[string]float64)
				for _, status := range []cluster.Status{cluster.Joining, cluster.Up, cluster.Leaving} {
					members[status.String()] = 0
				}
				for _, m := range now.view.Members {
					members[m.Status.String()]++
				}
				return members
			}},
		{name: "members_lost_total", help: "Members that this node saw crash, stall or become unreachable.", counter: true,
			values: func(now *scrapeState) map[string]float64 { return one(now.lost) }},
		{name: "view_epoch", help: "Epoch of the node's view. With a view store, it differs between members only briefly.",
			values: func(now *scrapeState) map[string]float64 { return one(now.view.Epoch) }},
		{name: "activations",
			help: "Active identities on this node, by kind. Updated every second.", label: "kind", values: activations},
		{name: "activations_started_total", help: "Activations started on this node.", counter: true,
			values: func(now *scrapeState) map[string]float64 { return one(now.stats.Activations) }},
		{name: "activations_displaced_total", help: "Activations stopped because their identity moved to another member.", counter: true,
			values: func(now *scrapeState) map[string]float64 { return one(now.stats.Displaced) }},
		{name: "sends_unknown_total", counter: true,
			help:   "One-way messages that this node gave up because their host or their handler's save was never confirmed.",
			values: func(now *scrapeState) map[string]float64 { return one(now.stats.UnknownSends) }},
		{name: "calls_interrupted_total", counter: true,
			help:   "Posted and scheduled calls that a move interrupted in grain.Await. A leaving member passes its count to another.",
			values: func(now *scrapeState) map[string]float64 { return one(now.measured.Interrupted.Load()) }},
	}
}

// activations returns the counts that the member gossips, so a scrape does not have to
// count anything.
func activations(now *scrapeState) map[string]float64 {
	me, _ := now.node.Self()
	active := make(map[string]float64)
	for kind, n := range now.node.Loads()[me.ID].Activations {
		active[kind] = float64(n)
	}
	return active
}

func messageMetrics() []metric {
	return []metric{
		{name: "request_failures_total",
			help: "Requests made by this node that failed, including errors returned by actors, other than refusals.", counter: true,
			values: func(now *scrapeState) map[string]float64 { return one(now.stats.Failures) }},
		{name: "kind_request_failures_total",
			help: "Failed requests by target kind. The empty kind " +
				"collects kinds that no request has reached.", counter: true, label: "kind",
			values: func(now *scrapeState) map[string]float64 {
				failures := make(map[string]float64)
				for kind, stats := range now.kinds {
					failures[kind] = float64(stats.Failures)
				}
				return failures
			}},
		{name: "request_unknown_outcomes_total",
			help: "Failed requests that may or may not have been executed.", counter: true,
			values: func(now *scrapeState) map[string]float64 { return one(now.stats.Unknown) }},
		{name: "retries_total", help: "Retried attempts of requests, sends and lookups.", counter: true,
			values: func(now *scrapeState) map[string]float64 { return one(now.stats.Retries) }},
		{name: "lookups_total", help: "Identity lookups, by PID cache result.", counter: true, label: "cache",
			values: func(now *scrapeState) map[string]float64 {
				return map[string]float64{"hit": float64(now.stats.CacheHits), "miss": float64(now.stats.CacheMisses)}
			}},
		{name: "dead_letters_total", help: "Messages sent to actors that do not exist.", counter: true,
			values: func(now *scrapeState) map[string]float64 { return one(now.deadLetters) }},
		{name: "rejections_total", help: "Messages and connections from other nodes " +
			"that this node rejected, by reason.", counter: true, label: "reason",
			values: func(now *scrapeState) map[string]float64 {
				rejected := make(map[string]float64)
				if remote := now.node.Remote(); remote != nil {
					for reason, n := range remote.Internal(hooks.Key{}).Rejected() {
						rejected[reason] = float64(n)
					}
				}
				return rejected
			}},
	}
}

// withViewStore returns the values function for a metric that exists only on members with
// a view store.
func withViewStore(value func(s *cluster.Stats) float64) func(*scrapeState) map[string]float64 {
	return func(now *scrapeState) map[string]float64 {
		if now.stats.StoreAge == 0 {
			return nil
		}
		return one(value(&now.stats))
	}
}

func leaseMetrics() []metric {
	return []metric{
		{name: "lease_remaining_seconds",
			help:   "Time left on the member's lease. At 0, messages to strict kinds wait.",
			values: withViewStore(func(s *cluster.Stats) float64 { return s.Lease.Seconds() })},
		{name: "lease_lapses_total", help: "Times the lease expired, delaying messages to strict kinds.", counter: true,
			values: withViewStore(func(s *cluster.Stats) float64 { return float64(s.Lapses) })},
		{name: "evictions_total", help: "Times this member was removed from the cluster without having left.", counter: true,
			values: withViewStore(func(s *cluster.Stats) float64 { return float64(s.Evictions) })},
		{name: "violations_total",
			help: "Invariant violations, caused by a bug or by a clock rate that is off by more than 1%.", counter: true,
			values: withViewStore(func(s *cluster.Stats) float64 { return float64(s.Violations) })},
	}
}

func viewStoreMetrics() []metric {
	return []metric{
		{name: "store_errors_total", help: "Failed calls to the view store.", counter: true,
			values: withViewStore(func(s *cluster.Stats) float64 { return float64(s.StoreErrors) })},
		{name: "store_writes_total", help: "Writes to the view store by this member.", counter: true,
			values: withViewStore(func(s *cluster.Stats) float64 { return float64(s.StoreWrites) })},
		{name: "store_outage_seconds", help: "How long the view store has been unreachable, or 0 if it is responding.",
			values: withViewStore(func(s *cluster.Stats) float64 {
				if s.StoreOut.IsZero() {
					return 0
				}
				return time.Since(s.StoreOut).Seconds()
			})},
		{name: "store_evidence_age_seconds",
			help: "Time since the view was last confirmed in the view store. Strict kinds pause at 73. Absent before " +
				"the first confirmation.",
			values: func(now *scrapeState) map[string]float64 {
				if now.stats.StoreAge <= 0 {
					return nil
				}
				return one(now.stats.StoreAge.Seconds())
			}},
	}
}

// backlogMetrics covers the state store and the work that can fall behind.
func backlogMetrics() []metric {
	seconds := func(nanoseconds int64) map[string]float64 { return one(time.Duration(nanoseconds).Seconds()) }
	byKind := func(delays *inspect.Delays) map[string]float64 {
		values := make(map[string]float64)
		for kind, d := range delays.ByKind() {
			values[kind] = d.Seconds()
		}
		return values
	}
	return []metric{
		{name: "state_errors_total", help: "Failed calls to the state store.", counter: true,
			values: func(now *scrapeState) map[string]float64 { return one(now.measured.Store.Errors()) }},
		{name: "state_outage_seconds", help: "How long all calls to the state store have been failing, or 0 if they succeed.",
			values: func(now *scrapeState) map[string]float64 { return one(now.measured.Store.Outage().Seconds()) }},
		{name: "stalled_seconds", help: "Longest time for which an identity's one-way messages have waited for a failing save or start.",
			label: "kind", values: func(now *scrapeState) map[string]float64 {
				longest := make(map[string]float64)
				for _, s := range now.measured.Stalled() {
					longest[s.ID.Kind] = max(longest[s.ID.Kind], time.Since(s.Since).Seconds())
				}
				return longest
			}},
		{name: "queue_wait_seconds", help: "Longest estimated wait in a virtual actor's mailbox in the last 30 to 60 seconds.",
			values: func(now *scrapeState) map[string]float64 { return seconds(now.measured.QueueWait.Value()) }},
		{name: "messages_shed_total", help: "Requests and one-way messages that this node rejected because of overload.", counter: true,
			values: func(now *scrapeState) map[string]float64 { return one(now.measured.Shed.Load()) }},
		{name: "publications_missed_total", help: "Publications that this node has not passed on to a subscriber.", counter: true,
			values: func(now *scrapeState) map[string]float64 { return one(now.measured.MissedPublications.Load()) }},
		{name: "reminder_lag_seconds", help: "Longest time by which a reminder was overdue in the last 30 to 60 seconds.",
			values: func(now *scrapeState) map[string]float64 { return seconds(now.measured.ReminderLag.Value()) }},
		{name: "outbox_age_seconds", help: "Longest time for which a due outbox message had waited in the last 30 to 60 seconds.",
			values: func(now *scrapeState) map[string]float64 { return seconds(now.measured.OutboxAge.Value()) }},
		{name: "outbox_failing_seconds", help: "Longest time since the first failure of an outbox message that is still retried.",
			values: func(now *scrapeState) map[string]float64 { return seconds(now.measured.OutboxFailing.Value()) }},
		{name: "kind_reminder_lag_seconds", help: "The same as reminder_lag_seconds, by kind.", label: "kind",
			values: func(now *scrapeState) map[string]float64 { return byKind(&now.measured.ReminderLag) }},
		{name: "kind_outbox_age_seconds", help: "The same as outbox_age_seconds, by the receiver's kind.", label: "kind",
			values: func(now *scrapeState) map[string]float64 { return byKind(&now.measured.OutboxAge) }},
		{name: "kind_outbox_failing_seconds", help: "The same as outbox_failing_seconds, by the receiver's kind.", label: "kind",
			values: func(now *scrapeState) map[string]float64 { return byKind(&now.measured.OutboxFailing) }},
		{name: "outbox_parked_messages", help: "Parked outbox messages in the database, up to 1,000. Aggregate with max.",
			values: func(now *scrapeState) map[string]float64 { return one(float64(now.measured.Parked.Value())) }},
	}
}
