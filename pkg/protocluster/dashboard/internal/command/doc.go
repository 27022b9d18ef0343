// Package command is the server side of the admin commands, which package admin and the inspector's pages send. A command returns a
// result that is both marshaled as JSON and formatted as text. Scripts read the JSON, and so do members of other releases.
// A command waits for the goroutines that it starts.
//
// Start with commands.go, which dispatches the commands, and then members.go, the simplest of them. Each file is named after its
// commands:
//
//	members.go, where.go, drain.go, failures.go, hot.go  query the members
//	stalled.go                                           stalled and drop -stalled
//	kinds.go, list.go, schedules.go, work.go             list what the cluster hosts and stores
//	calls.go                                             calls and parked
//	calls_filter.go                                      selects calls, and scans the outbox for them
//	calls_reasons.go                                     determines why each call waits
//	retry_drop.go, retry_drop_all.go                     retry and drop, for one call and for many
//	pause.go                                             pause, resume and pauses
//
// Read the inspect command last, since it builds on most of the others. It collects the data in inspect.go, draws its conclusions in
// inspect_findings.go and inspect_slowness.go, and lays them out in inspect_layout.go.
//
// The commands share databases.go, which finds the node's databases, relay.go, which passes a command to a host of its kind, and
// notify.go, which notifies the receivers of changed calls.
package command
