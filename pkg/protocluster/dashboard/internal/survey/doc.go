// Package survey calls the reporters of a cluster's members and interprets their replies, for both the live page and the admin
// commands. [Take] and [Snapshot.Find] start one goroutine per member, and wait for them before returning.
//
// For the state of the cluster, read:
//
//	link.go                the calls to one reporter
//	snapshot.go            all members at one moment
//	response.go            whether a member is responding and serving
//	member.go              what is shown about a member
//	health.go             the one-line summary, which also uses backlog.go and point.go
//
// For the state of one identity, continue with:
//
//	identity.go            what the members report about it
//	activations.go         its history
//	activation_reasons.go  why each activation started
//	start_failure.go       why it can't start
//	search.go              the answer to a search
package survey
