// Package reporter records what one node does, and reports it to the other nodes over gRPC. It never calls another member, and starts
// no goroutines.
//
// Read the files in this order:
//
//	reporter.go   the Reporter, its periodic report, and its records of one identity, which come from package journal
//	service.go    the gRPC methods
//	access.go     which callers may query the node, list identities or make changes
//	kind.go       the node's kinds and their methods
//	history.go    the recent changes of the membership
//
// The rest supply one admin command each: active.go for list, hottest.go for hot, placement.go for where and drain, and warnings.go
// for failures.
package reporter
