// Package commit decides what becomes of each message that an actor with persistent state
// handles. docs/reference/messages.md is its specification.
//
// A [MessageState] is a state machine. Its inputs are the end of a step ([MessageState.End]), an answer that
// arrives from outside its steps ([MessageState.Answer]), and the result of a save ([MessageState.Saved] and
// [MessageState.NotSaved]). For the first two it returns a [Plan], which says what to store and what to
// do once that is saved.
//
// A step is one run of the message's handler, or of a continuation: a callback that the actor runs later for the same
// message. A key is a request's idempotency key, which the caller has chosen or the library has generated, and a repeat is a later
// request with the same key. A posted message or a reminder stays in the store, and is retried until it is done.
//
// Read step.go for the inputs, plan.go for the outputs, and then message.go.
//
// The package does no I/O, reads no clock and starts no goroutines. It has no notion of a batch: a plan depends only on
// its own message, which is why sharing a transaction cannot change it.
package commit
