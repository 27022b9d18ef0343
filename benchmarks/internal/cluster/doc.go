// Package cluster defines the multi-process cluster workloads: requests, activations and
// failover.
//
// The workloads are in request.go, activate.go and failover.go. protocluster.go sets up
// this library in two configurations: partition with a view store, and disthash with
// gossip. protoactor.go sets up protoactor-go.
package cluster
