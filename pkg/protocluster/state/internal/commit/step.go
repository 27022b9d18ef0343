package commit

// This file has the vocabulary of the state machine in message.go: a Step is its input, and a Plan is its output. A key is a request's
// idempotency key, and a repeat is a later request with the same key.

// A Step describes one run of a handler or continuation, up to its end or a call to Save.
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

// An Outcome is what the sender of a message observes.
type Outcome uint8

// The outcomes.
const (
	Wait Outcome = iota // nothing yet, or nothing more

	// For requests.
	Send                     // the caller receives the answer as it was given
	SendAsError              // the caller receives the rejection as an ordinary error
	CallerRetriesTransient   // the caller is told to retry instead of receiving a MaskedTransient error, which is not stored
	SendForward              // the request is forwarded, and its answer must be passed to MessageState.Answer
	ReportUnstorable         // the caller learns that the changes cannot be stored
	NotDelivered             // the caller learns that the request had no effect
	Uncertain                // the caller learns that the outcome is unknown
	LogLoss                  // changes were lost, and no caller is waiting
	RequeueOneWay            // the one-way message runs again in the next activation
	CallerRetriesInterrupted // the request was interrupted, and the caller is told to retry it

	// For posted messages and reminders.
	Done
	Drop              // done, although it failed
	RetryAfterFailure // the attempt failed
	Park              // the attempt failed after it had saved changes, so only an operator may retry it
	RetryUncounted    // the attempt was interrupted through no fault of the message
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
