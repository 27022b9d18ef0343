// Package commit decides what becomes of each message that an actor with persistent state
// handles. docs/reference/messages.md is its specification.
//
// A [Message] is a state machine. Its inputs are the end of a step ([Message.End]), an answer that
// arrives from outside its steps ([Message.Answer]), and the result of a save ([Message.Saved] and
// [Message.NotSaved]). For the first two it returns a [Plan], which says what to store and what to
// do once that is saved.
//
// The package does no I/O, reads no clock and starts no goroutines. It has no notion of a batch:
// a plan depends only on its own message, which is why sharing a transaction cannot change it.
package commit
