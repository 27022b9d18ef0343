package commit

// A Plan is the output of the state machine. It tells package persistence what to do with a [Step] that has ended.
//
// For example, after a successful deposit with an idempotency key, it says to save the new balance together with the key and the
// reply, and then to send the reply:
//
//	Plan{KeepChanges: true, Store: KeyAndAnswer, Outcome: Send}
//
// If that save fails, package persistence passes the [Failure] to [MessageState.NotSaved], which returns another Outcome.
type Plan struct {
	KeepChanges bool    // save the step's changes; otherwise discard them
	Store       Record  // what to store about the message, in the same transaction
	Outcome     Outcome // what to do once this step and all earlier ones are saved
}

// A Record is what a plan stores about the message itself. It decides what happens if the message arrives again.
type Record uint8

// The records.
const (
	Nothing Record = iota

	// These are for a request with an idempotency key. The calls that its handler makes get keys that are derived from that one.

	KeyOnly         // the key without an answer, so that the handler does not run again
	KeyAndAnswer    // the key and the answer, which a repeat gets
	KeyAndRejection // the key and a rejection: a repeat runs the handler again, and its calls get new keys
	KeyDeleted      // the deletion of the key: a repeat runs the handler again, and its calls get the same keys

	// These are for a posted message or a reminder.

	InProgress // a placeholder, which shows that its unfinished handler has saved changes, and must not run again
	Consumed   // the deletion of the posted message, or of the placeholder if there is one
)

// An Outcome is what becomes of a message once its step is saved, or has failed to be. Which ones are possible depends on whether a
// caller is waiting, and on the type of the message.
type Outcome uint8

// The outcomes.
const (
	Wait Outcome = iota // nothing happens yet, or nothing more

	// A request's caller receives the handler's answer, in one of these forms.

	Send        // as it was given
	SendAsError // as an ordinary error; the answer is a Rejection, which would wrongly say that the request has had no effect
	SendForward // from the actor to which the request is now forwarded; pass that actor's answer to MessageState.Answer

	// Or the caller receives an error of the library's.

	ReportUnstorable         // the changes cannot be stored, so a retry would fail too
	NotDelivered             // the request had no effect
	Uncertain                // the outcome is unknown
	CallerRetriesInterrupted // the library has interrupted the handler, so the caller must retry
	CallerRetriesTransient   // the handler's error was MaskedTransient and is not stored, so the caller must retry

	// No caller waits for a one-way message, or for a request that has been answered. These apply if its changes are not saved.

	LogLoss       // the changes are lost, which is logged
	RequeueOneWay // the one-way message returns to the mailbox, and runs again in the next activation

	// A posted message or a reminder stays in the store, and its attempt ends in one of these ways.

	Done              // it has succeeded
	Drop              // it has failed with a Final error, and is not retried
	RetryAfterFailure // it has failed, and is retried after a delay
	RetryUncounted    // it was interrupted through no fault of the message, so it is retried without counting as a failure
	Park              // it has failed after saving changes, so only an operator may retry it
)

// A Failure is the reason why a plan's save has failed.
type Failure uint8

// The failures.
const (
	NotWritten   Failure = iota // nothing was written
	MaybeWritten                // the store did not say whether it has written anything
	Refused                     // nothing was written, and a retry would fail too
	Skipped                     // the save was not attempted, because the step may have seen earlier changes whose save has failed
)
