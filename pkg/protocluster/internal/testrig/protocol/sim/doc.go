// Package sim is a deterministic simulator for package sealedview. It runs nodes and
// their hosts under random faults, while a checker with a global view verifies the
// guarantees.
//
// A [Config] and its seed determine a run: the start times, the latencies and the faults.
// The same Config produces an identical trace on any machine. A run uses only the
// caller's goroutine and shares no state, so runs can proceed in parallel.
//
// The faults include:
//
//   - Messages that are lost, delayed, duplicated or reordered.
//   - One-way and two-way link failures, partitions, isolated machines and the loss of
//     one message type.
//   - Processes that crash, pause, are suspended, join and leave.
//   - Clocks with wrong offsets and rates.
//   - A store that stalls, is unreachable, fails before or after a write, or applies a
//     write late. In the Backup profile, it also rolls back or loses its record. In the
//     Full profile, it rejects views that are too large.
//   - Ambushes, which wait for a view change and then combine several faults at the worst
//     moment.
//
// In Safety mode, faults continue until the run ends. After each event, the checker
// verifies that no identity is served by two processes, that fencing tokens increase,
// that grants are never shortened, and that every removed member has lost its lease as
// the rules require. In Liveness mode, the faults stop, and the members must converge on
// one view and serve every identity within seconds. The Calm and Rolling profiles have no
// faults. In those, no member may be without a lease, and no identity unavailable, for
// longer than a view change takes.
//
// The simulator does not model real time, disks, kinds, weights or more than nine
// machines.
//
// Read plan.go and world.go for an overview. The parts follow, and each depends only on
// earlier ones: scheduler.go, process.go, trace.go, checker.go, network.go, store.go and
// placement.go. cluster.go runs the nodes on those parts, with the hosts' duties in
// host.go, pull.go and exits.go. The faults are in nemesis.go, targeted.go, triggered.go and
// backup.go, and liveness.go checks the recovery from them.
package sim
