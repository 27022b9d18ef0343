// Package parentlink connects a member's process to the parent process that waits for it to
// exit. The parent holds a secret and gives the child only its digest, so presenting the
// secret proves that a report comes from the parent. The child keeps the parent informed
// of the addresses to notify.
//
// A [Link] is the child's end of the connection, and a [Child] is the parent's end. The
// child claims its link with [Adopt]. After that, [Find] locates it through an
// environment variable. The variable contains the child's PID, so the child's own
// children do not mistake the link for theirs.
//
// The package starts no goroutines. Only [Link.Await] and [Child.Follow] block for more
// than 100 ms. On systems other than Linux and macOS, NewChild returns an error, and
// Adopt and Find return nil.
package parentlink
