// Package model checks package state against its contract, docs/exactly-once.md and
// docs/reference/messages.md. It has only tests, which use package testkit and the memory store.
//
// # The ten lines
//
// The directory contract checks the recommended path, a typed grain with state.Durable, including
// filters, indexes, Erase, principals, and the deletion of expired keys and empty records. Each run of a handler writes a tag of
// its own to every part of the stored data. A trace records the runs, the answers, and the tags in the
// store after each transaction. Each line of the contract is a named invariant of that trace, and has
// planted bugs that break only that invariant.
//
// setup_test.go adds short retries, limits, pauses and a call that crashes its member, and has the invariants
// of those and of pruning. renewal_test.go judges a schedule that is set, changed and canceled, or that
// follows a calendar while the clocks change.
//
// Read its history_test.go, trace_test.go and invariants_test.go first. Handlers and filters are rows
// in shape_test.go. It does not cover streaming methods that change the state, or building an index.
//
// # The tables
//
// This directory checks the other kind options, state.Map with its lazy and unreadable entries, and handlers that take several steps.
// It does not cover Type.Manual or the encoding of requests.
//
// A history is a set of kind options, a fault, and up to three messages for one identity. Each
// message has a script for its handler. The tests run histories through a real cluster, and compare
// what happened with a sequential reference model. The contract leaves the order of the steps
// open, so the model takes that order from the real run, and derives everything else: which
// handlers may and must run, the state that each step sees, the stored data, and every answer.
//
// The tests run a fixed sample of the histories, and with LONG=1 a larger one.
// "make explore-state" runs every single message with all options and faults, and every pair and
// triple with a few, which TURN selects. It also checks that the short sample catches planted bugs.
// A failure prints the command that reruns its history.
//
// Start reading at history_test.go, which defines the notation. model_test.go, tables_test.go,
// failure_test.go and caller_test.go are the model. run_test.go, handler_test.go and store_test.go
// run histories, and enumerate_test.go lists them. seeded_test.go checks the invariants of long
// histories on several members, and mutation_test.go plants the bugs.
package model
