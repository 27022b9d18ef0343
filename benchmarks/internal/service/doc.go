// Package service benchmarks a realistic application: an HTTP service that updates
// persistent accounts. Each account is either a typed grain that uses package state, or a
// row that the handler updates through database/sql.
//
// The workload is in workload.go, and the two contenders are in grains.go and plain.go.
//
// The workloads in effects.go measure batched commits, idempotency keys and the outbox.
// Their contenders are in grainbank.go and sqlbank.go. The build tag noeffects omits them,
// for versions of the library that lack these features.
package service
