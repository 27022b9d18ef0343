// Package admin implements a command line for operating a cluster. It lists the members,
// locates an identity, shows recent warnings, and drains a member.
//
// Call [Run] from your own program to add these commands to it:
//
//	shop admin members
//	shop admin where cart/42
//	shop admin drain -dry-run m2
//
// Run connects to any one node that has a dashboard.Reporter, and that node queries the
// other members over the cluster's network. A forwarded port or a shell in one container
// is therefore enough. Nothing runs between commands.
//
// # Access control
//
// Anyone who can reach the node's port can run the read-only commands. With TLS that
// requires a client certificate, and with dashboard.ReporterConfig.Token it also requires
// the token.
//
// Draining a member requires the token, if one is set. Otherwise it requires a member's
// certificate or, without TLS, a connection from the member's own machine.
package admin
