// Package service benchmarks a realistic application: an HTTP service that updates
// persistent accounts. Each account is either a typed grain that uses package state, or a
// row that the handler updates through database/sql.
//
// The workload is in workload.go, and the two contenders are in grains.go and plain.go.
//
// The workloads in effects.go measure batched commits, idempotency keys and the outbox.
// Each contender is a bank, in a file such as grainbank.go or riverbank.go, and payments.go
// drives and checks them all. The build tag noeffects omits these workloads, for versions of
// the library that lack the features.
package service
