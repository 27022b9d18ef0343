// Package service benchmarks a realistic application: an HTTP service that updates
// persistent accounts. Each account is either a typed grain that uses package state, or a
// row that the handler updates through database/sql.
//
// The workload is in workload.go, and the two contenders are in grains.go and plain.go.
package service
