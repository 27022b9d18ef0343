// Package model checks package state against its contract, docs/exactly-once.md. It has only
// tests, which use the public API, package testkit and the memory store.
//
// A history is a set of kind options, a fault, and up to three messages for one identity. Each
// message has a script for its handler. The tests run histories through a real cluster, and compare
// what happened with a sequential reference model. The contract leaves the order of the steps
// open, so the model takes that order from the real run, and derives everything else: which
// handlers may and must run, the state that each step sees, the stored data, and every answer.
//
// With -short, the tests run a fixed sample of the histories, and without it a larger one.
// "make explore-state" runs every single message with all options and faults, and every pair and
// triple with a few, which TURN selects. It also checks that the short sample catches planted bugs.
// A failure prints the command that reruns its history.
//
// The model does not cover filters, streams, Erase, Type.Manual, the expiry of keys, or the
// encoding of requests.
//
// Start reading at history_test.go, which defines the notation. model_test.go, tables_test.go,
// failure_test.go and caller_test.go are the model. run_test.go, handler_test.go and store_test.go
// run histories, and enumerate_test.go lists them. seeded_test.go checks the invariants of long
// histories on several members, and mutation_test.go plants the bugs.
package model
