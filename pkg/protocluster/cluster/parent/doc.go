// Package parent speeds up failover when a member's process exits for any reason, such as
// a panic, os.Exit, kill -9 or running out of memory. Without it, the other members
// cannot tell a dead process from an unresponsive one, and must wait about a second for
// its lease to expire.
//
// To use it, call [Run] at the start of main:
//
//	parent.Run(nil)
//
// If the members use TLS, the parent needs a certificate too, or they will reject its
// report:
//
//	parent.Run(&parent.Config{TLS: secure}) // as passed to remote.WithTLS
//
// Run turns the original process into a small parent process, which starts the same
// program again as its child. The child is the member. When the child has fully exited,
// the parent notifies the other members and exits with the same status. It does not
// restart the child. That remains the job of your process supervisor.
//
// As after any crash, writes that the child sent before it exited can arrive later.
// External stores must use the fencing token to reject them.
//
// The parent authenticates its report with a secret whose digest is stored in the view.
// If it cannot reach any member, or is itself killed, the members wait for the lease as
// usual. Killing the parent also kills the child.
//
// The cluster must use a provider with a view store, such as a database, consul or etcd.
// Parent processes are supported on Linux and macOS. On other systems, Run returns
// immediately and the program runs without one.
package parent
