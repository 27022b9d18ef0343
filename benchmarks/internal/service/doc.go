// Package service benchmarks accounts that are stored in a database. Its workloads, in effects.go, measure batched
// commits, idempotency keys and the outbox, without HTTP.
//
// Each contender is a bank, in a file such as grainbank.go or riverbank.go, and payments.go drives and checks them all.
package service
