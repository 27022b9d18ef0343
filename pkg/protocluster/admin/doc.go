// Package admin implements a command line for operating a cluster. It lists members, warnings,
// schedules, reminders and the busiest identities, finds, inspects and deactivates identities, drains a member,
// retries and drops posted calls, and pauses background work.
//
// Call [Run] from your own program to add these commands to it:
//
//	shop admin members
//	shop admin inspect cart/42
//	shop admin drain -dry-run m2
//
// Run connects to any one node that has a dashboard.Reporter, and that node queries the
// other members over the cluster's network. A forwarded port or a shell in one container
// is therefore enough. Nothing runs between commands.
//
// # Access control
//
// Anyone who can reach the node's port can run members, where, failures, pauses and a dry run of drain.
// With TLS that requires a client certificate, and with dashboard.ReporterConfig.Token it also
// requires the token.
//
// The commands drain, deactivate, retry, drop, pause, resume, inspect, kinds, list and calls require the token, if one is
// set. Otherwise they require a member's certificate or, without TLS, a loopback connection to each member
// involved. The commands hot, schedules, work and parked require the same, unless
// dashboard.ReporterConfig.Names is set and no token is. State, events and requests always
// require that credential, and are shown only if dashboard.ReporterConfig.Inspect is set.
package admin
