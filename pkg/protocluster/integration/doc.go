// Package integration contains only tests. They run whole clusters, with one process per
// node, against a three-server Consul cluster or another view store. The tests require
// the integration build tag:
//
//	make test-integration           # includes five minutes of fault injection
//	make test-integration CHAOS=1h  # the same, for an hour
//	make chaos-state                # state in SQLite and PostgreSQL, five minutes each
//	make test-promotion             # failovers of PostgreSQL
//	make measure                    # the figures in docs/measured.md
//
// Set STORE=etcd to use a three-server etcd cluster, or STORE=kubernetes to use a
// Kubernetes API server. STORE=postgres and STORE=sqlite keep the view in a database, and
// STORE=pgbouncer reaches PostgreSQL through PgBouncer in transaction mode.
//
// TURN selects the faults and the requests, so it repeats an earlier run, although timing
// may differ. CHAOS_SEED selects only the faults. CHAOS_ONLY selects the nemeses (fault
// generators) whose names contain its value. If a test fails or CHAOS_KEEP is set, the
// logs of all processes are kept and their directory is printed.
//
// TestChaos kills, pauses and partitions members, and makes the store unavailable, while
// clients increment counters and read and write registers. After each fault heals, all
// nodes must agree on one view within two seconds, and every identity must respond within
// three more. A checker that runs outside the cluster verifies that no invariant was
// violated in the meantime.
//
// # Invariants
//
// When a virtual actor receives a message, it first reads the machine's clock, which all
// processes share, and sends the checker an entry: its identity, activation, fencing
// token and that timestamp. An activation begins at its first entry, which is for the
// Started message. The lifecycle messages that end an activation produce no entries,
// because their handlers are allowed to run late. Let A and B be two activations of one
// identity, where A began first.
//
//   - Overlap: A has no entry at or after the beginning of B. A handler that A entered
//     earlier may still be running.
//   - Token order: B's token is higher than A's, so no message is dispatched under a
//     lower token after one was dispatched under a higher token.
//   - One token: all entries and replies of an activation carry the same token.
//   - One at a time: an activation's entries have increasing numbers and timestamps, and
//     each follows the exit of the previous handler.
//   - Stale reply: no client accepts a reply from A to a request sent after B began.
//   - Unknown activation: no client accepts a reply from an activation that has no
//     entries.
//   - Storage: no two activations of an identity write with the same token. A write with
//     a lower token than the previous write is rejected, which is not a violation.
//   - History: the reads and writes of each identity are linearizable, as checked by
//     Porcupine. A write with no reply may take effect at any later time, or never. A
//     write that was rejected, or reported as not executed, never takes effect.
//   - No node counts a protocol violation, exits unexpectedly, or logs an error, a panic
//     or a data race.
//
// A process can be paused between the lease check and the first instruction of a handler,
// and resume after the lease has expired. No code can check and act atomically. An entry
// of A after the beginning of B therefore counts as a straggler rather than an overlap if
// all of the following hold: the test paused A's process before B began, A's previous
// handler had returned by then, the entry is A's first since the pause, and it occurs
// within half a second after the process resumes. If the straggler is A's Started message
// and nothing follows it, A is ignored. Each pause excuses at most as many stragglers as
// the process has workers; any others are overlaps. The test prints the number of
// stragglers.
//
// The checker is itself tested, with histories that violate each invariant and with a
// partitioned cluster that uses package disthash.
//
// # State
//
// TestStateChaos runs the same members with persistent state (package state) and does not
// use the checker. At the end, every acknowledged change must be in the database exactly
// once, at the position reported to the caller. A change that was reported as not
// executed must be absent.
//
// The same test transfers money between wallets through the outbox, with idempotency keys.
// No transfer may have an unknown outcome, each must be applied exactly once, the total
// balance must not change, and the outbox must end up empty.
//
// TestPromotion makes the same checks while a synchronous standby replaces the database.
//
// # Faults
//
// The tests send real signals: SIGKILL, SIGSTOP and SIGTERM. Network partitions are
// simulated inside each process by internal/faultnet, so they need no privileges. They
// can affect all of a node's traffic except its connections to the checker. The
// convergence deadline excludes time during which the test process itself gets no CPU.
//
// # Reading order
//
// Start with nemesis_test.go for the faults and chaos_test.go for the checks.
// cluster_test.go and process_test.go control the processes from the test's side.
// node_test.go, probe_test.go and load_test.go run inside those processes and execute the
// commands in command_test.go. history_test.go checks linearizability.
// state_chaos_test.go tests persistence, using the kinds in state_test.go, and
// transfers_test.go tests the outbox, using those in wallets_test.go. Finish with
// internal/checker and internal/faultnet.
package integration
