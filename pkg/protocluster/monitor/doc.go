// Package monitor serves health probes and Prometheus metrics for a cluster node.
//
// [Handler] serves these paths, on a dedicated port or as part of an existing server:
//
//   - /livez, for liveness probes, returns 200 unless the node can recover only by
//     restarting. A member that has lost its lease or been removed recovers by itself,
//     and killing it would lose its activations.
//   - /readyz returns 200 while the node is ready. Otherwise it returns 503 and the error
//     from [cluster.Cluster.Ready].
//   - /metrics serves Prometheus metrics. A scrape reads existing counters, so its cost
//     does not depend on the number of identities.
//   - /debug/pprof/ serves Go profiles if [Config.Profiles] is set.
//
// The handler has no authentication, because probes have no credentials. Restrict the
// port to the cluster's operators. It reveals addresses, kinds and counts, but never
// identities.
//
// To add the metrics to your own registry, use [NewCollector]. No label contains an
// identity or a member ID, so the number of series grows only with the number of kinds.
//
// The package starts no goroutines.
package monitor
