package commit

// A Step describes one run of a message's handler, or of one of its continuations. It is the input of the state machine: when the run
// has ended, package persistence fills in a Step and passes it to [MessageState.End]. That returns a [Plan], which says what to save and
// what to tell the message's sender.
//
// For example, the handler of a deposit changes the balance, replies, and returns. That is the step
//
//	Step{End: Returned, Answer: Reply, Changed: true}
//
// If the deposit has an idempotency key, the plan is to save the balance together with the key and the reply, and then to send the reply.
// Had the handler answered with an error instead, the plan would normally be to discard the change of the balance.
type Step struct {
	End    End    // how the run has ended
	Answer Answer // what it has answered to the message; None if it has not

	// Changed is set if the run has changed anything that is stored: the state, events, reminders or posted messages.
	Changed bool

	// HasContinuations is set if further steps of the message will follow, as when the handler is waiting in grain.Await.
	HasContinuations bool

	// Interrupted is set if the library has canceled or skipped the run, as when the activation has to move. The library does that only
	// to a message that will be retried. An interrupted step never ends with CalledSave.
	Interrupted bool

	// SafeToRepeat is set if running the handler again would have no further effect outside the store. That is so for a read-only
	// method, and for a kind that has declared it.
	SafeToRepeat bool

	// MadeCalls is set if the handler has made calls to other actors, which may have had an effect there. It is tracked only for a
	// request with an idempotency key.
	MadeCalls bool
}

// An End is the way in which a step ends.
type End uint8

// The ends of a step.
const (
	Returned   End = iota // the handler or continuation has returned
	CalledSave            // the handler has called state.Save, and is still running; the rest of its run is another step
	Stashed               // the handler has returned after it has set the message aside, to receive it again later
	Panicked              // the handler or continuation has panicked
	Invalid               // its changes cannot be stored, as when the state has grown too large
)

// An Answer classifies what a step has answered to its message. The class decides whether the step's changes are saved, and whether
// the answer is stored under the request's idempotency key. A repeat of the request gets the stored answer if there is one. If
// nothing is stored, the handler runs again.
type Answer uint8

// The answers. Those from Error on are failures.
const (
	// None means that the step has not answered.
	None Answer = iota
	// Reply is an ordinary result.
	Reply
	// Forward means that the handler has passed the message to another actor, which will answer it.
	Forward

	// Error is an error that none of the classes below describes, such as "insufficient funds". It is stored like a Reply.
	Error
	// Final is an error that the handler has marked with state.Final, so that a posted message or a reminder is not retried.
	Final

	// The next four are errors after which a repeat may succeed, so they are usually not stored. They differ in their cause.

	// Temporary is caused by something that the handler depends on, as when an outside service returns the gRPC status Unavailable.
	Temporary
	// Transient is caused by the library, as when it cancels the handler's context, and the caller can tell that from the error.
	Transient
	// MaskedTransient is caused by the library too, but the handler has hidden that. For example, its context is canceled, and it
	// answers "out of stock". The caller would take that error for the final result.
	MaskedTransient
	// Filtered is caused by an incoming filter, which has returned an error before the handler could run.
	Filtered

	// The last two are an *actor.RejectedError, which tells the caller whether the message was executed.

	// Rejection says that the message was not executed.
	Rejection
	// Unknown says that the message may have been executed.
	Unknown
)

// Failure reports whether a is an error of any class.
func (a Answer) Failure() bool { return a >= Error }
