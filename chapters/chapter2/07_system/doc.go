// Package small assembles your solutions from chapters 1 and 2 into an actor system.
//
// Its API is a subset of package actor's, with the same meaning. A program that uses only
// that subset runs on either system by changing one import:
//
//	import actor "github.com/protocluster/workshop/chapters/chapter2/07_system"
//
// Each actor has a mailbox, a name, a lifecycle, a supervisor,
// watchers and an optional receive timeout. Ask is built on the learner's own.
//
// The package guarantees what those exercises test. An actor handles one message at a
// time, in the order sent. Started comes first and Stopped comes last. Children stop
// before their parent, a restart keeps the PID, and a watcher is notified once. README.md
// describes what package actor provides beyond that.
//
// Each actor has its own goroutine for its whole lifetime. [System.Shutdown] stops them
// all and waits for them. Errors are the same as in package actor. Until every exercise
// is implemented, [Ready] and any call that needs a missing part return a
// *todo.UnwrittenError.
//
// Start reading at system.go, followed by cell.go, context.go, props.go and
// unfinished.go.
package small
