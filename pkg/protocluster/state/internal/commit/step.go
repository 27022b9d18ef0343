package commit

// This file has the inputs and outputs of the state machine in message.go. For example, a deposit with an idempotency key changes the
// balance and replies, which is the step
//
//	Step{End: Returned, Answer: Reply, Changed: true}
//
// The machine plans to save the changes together with the key and the reply, and then to send the reply:
//
//	Plan{KeepChanges: true, Store: KeyAndAnswer, Outcome: Send}
//
// If that save fails, the machine is given the Failure, and returns another Outcome.

// A Step is what package persistence has observed of a step, up to its end or a call to Save.
type Step struct {
	End              End
	Answer           Answer // the message's answer, if the step gave one
	Changed          bool   // it changed the state, events, reminders or outbox
	HasContinuations bool   // continuations of the message have yet to run
	// Interrupted is set if the library has given up on this run of the message, which must be one that is retried. The step
	// was skipped or canceled, and does not end with CalledSave.
	Interrupted bool

	SafeToRepeat bool // running it again would have no further effect outside the store
	MadeCalls    bool // the message has a key, and has made calls that may have had an effect
}

// An End is the way in which a step ends.
type End uint8

// The ends of a step.
const (
	Returned   End = iota
	CalledSave     // the handler called Save, and continues with another step
	Stashed        // the handler returned after it had set the message aside
	Panicked
	Invalid // its changes cannot be stored
)

// An Answer classifies the response to a message.
type Answer uint8

// The answers. Those from Error on are failures.
const (
	None Answer = iota
	Reply
	Forward         // another actor will answer
	Error           // any error that is not listed below
	Final           // an error that must not be retried
	Temporary       // the handler's own error, which says that a repeat of the request may succeed
	Transient       // an error that the library caused, such as by canceling the handler
	MaskedTransient // like Transient, but it looks like the handler's own error
	Filtered        // an incoming filter's error, before the handler ran
	Rejection       // an actor.RejectedError, which tells the caller that the message was not executed
	Unknown         // a report that the outcome is unknown
)

// Failure reports whether a is an error of any kind.
func (a Answer) Failure() bool { return a >= Error }

// A Plan says what to do with a step.
type Plan struct {
	KeepChanges bool    // save its changes; otherwise discard them
	Store       Record  // what to store in the same transaction
	Outcome     Outcome // what to do once that and all earlier steps are saved
}

// A Record is what a plan stores about the message itself.
type Record uint8

// The records.
const (
	Nothing         Record = iota
	KeyOnly                // the key without an answer, so that the handler does not run again
	KeyAndAnswer           // the key and the answer
	KeyAndRejection        // the key and a rejection: a repeat runs the handler again, and its calls get new keys
	KeyDeleted             // the deletion of the key: a repeat runs the handler again, and its calls get the same keys
	InProgress             // a placeholder for a posted message or reminder that has changed the state, so that it does not run again
	Consumed               // the deletion of the posted message, or of the placeholder if there is one
)

// An Outcome is what becomes of a message once its step is saved, or has failed to be. Which ones are possible depends on whether a
// caller is waiting, and on the type of the message.
type Outcome uint8

// The outcomes.
const (
	Wait Outcome = iota // nothing happens yet, or nothing more

	// A request's caller receives the handler's answer, in one of these forms.

	Send        // as it was given
	SendAsError // as an ordinary error, because it is a rejection, and the request has had an effect after all
	SendForward // from the actor to which the request is now forwarded; pass that answer to MessageState.Answer

	// Or the caller receives an error of the library's.

	ReportUnstorable         // the changes cannot be stored, so a retry would fail too
	NotDelivered             // the request had no effect
	Uncertain                // the outcome is unknown
	CallerRetriesInterrupted // the library has interrupted the handler, so the caller must retry
	CallerRetriesTransient   // the handler's error was MaskedTransient and is not stored, so the caller must retry

	// No caller waits for a one-way message, or for a request that has been answered. These apply if its changes are not saved.

	LogLoss       // they are lost
	RequeueOneWay // the one-way message returns to the mailbox, and runs again in the next activation

	// A posted message or a reminder stays in the store, and its attempt ends in one of these ways.

	Done              // it has succeeded
	Drop              // it has failed with a Final error, and is not retried
	RetryAfterFailure // it has failed, and is retried after a delay
	RetryUncounted    // it was interrupted through no fault of the message, so it is retried without counting as a failure
	Park              // it has failed after saving changes, so only an operator may retry it
)

// A Failure is the reason that a save failed.
type Failure uint8

// The failures.
const (
	NotWritten   Failure = iota // nothing was written
	MaybeWritten                // the store did not say
	Refused                     // nothing was written, and a retry would fail too
	Skipped                     // like NotWritten, but it was not attempted, because the step may have seen changes that were not saved
)
