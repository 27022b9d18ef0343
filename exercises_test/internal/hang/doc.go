// Package hang tells code that hangs from code that runs on a slow machine.
//
// Its limits measure the time that the process had at its disposal: the time in which it used a
// CPU, and the time in which all of its goroutines were blocked. Waiting for a CPU, a disk or a
// subprocess doesn't count, and neither does being suspended. An endless loop or a deadlock
// therefore reaches a limit about as soon as on a wall clock, and other code never reaches it sooner.
//
// [Wait] limits one call, and [Observe] measures a stretch of a test. If [LimitVariable] is set, a
// watchdog goroutine runs for the life of the process and crashes it when a test hangs. [Examine] explains
// a hang from the stacks of the learner's goroutines and the source of their functions.
//
// Nothing in this package may be called in a [testing/synctest] bubble, except [Progress], [Snapshot]
// and [Examine].
package hang
