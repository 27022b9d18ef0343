// Package scale defines the workloads that measure the cost of many idle members or many
// idle virtual actors.
//
// The workloads are in members.go and grains.go. Each measurement uses a fresh process.
// protocluster.go and protoactor.go create the members, which communicate over loopback,
// and segments_linux.go measures their traffic.
package scale
