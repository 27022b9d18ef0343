package model_test

// notable lists the histories that every run includes, because a sample could miss them.
var notable = []string{
	// Two changes cancel out, and their replies are lost.
	"keep+batch+dedupe lost request:mark,reply request:undo,reply",
	// A handler recovers from an unreadable entry, and another fails after it has changed an entry that it decoded.
	"map+batch healthy request:mark,reply request:mark,badpost request:mark,reply",
	"map+batch healthy request:mark,save,mark,reply request:undo,fail request:mark,reply",
	// A posted message fails next to one from another sender.
	"keep healthy posted:mark,reply posted2:fail",
	// A request has no effect, and its neighbor has.
	"keep+batch+dedupe crash key:late,mark,reply request:mark,reply",
	// A handler panics after its batch had a save with an unknown outcome.
	"keep+batch+pure unconfirmed@1 request:mark,reply request:mark,save,mark,panic",
	// A handler calls an earlier caller of its batch, or takes long.
	"keep+batch healthy request:mark,reply request:callback,reply",
	"keep+batch healthy request:mark,reply request:slow,mark,reply",
	// A handler makes a change, and responds with a rejection.
	"keep+dedupe healthy key:mark,passon",
	"keep healthy request:mark,reject",
	// A handler only calls or forwards, and its reply is lost.
	"keep+dedupe lost request:charge,reply",
	"keep+dedupe lost request:forward",
	// A nested call times out.
	"keep+dedupe healthy key:timeout,fail",
	// A handler runs again, and repeats a nested call.
	"keep+dedupe down@1 key:charge,mark,reply",
	// A posted message fails or is interrupted after its first step.
	"keep healthy posted:mark,save,mark,fail",
	"keep healthy posted:mark,late,mark,fail",
	"keep crash posted:mark,late,mark,reply",
	"keep healthy posted:late,mark,fail",
	"keep crash posted:late,mark,reply",
	// So does a reminder, or it is forwarded after a change.
	"keep healthy reminder:mark,save,mark,fail",
	"keep healthy reminder:mark,late,mark,reply",
	"keep crash reminder:mark,late,mark,reply",
	"keep down@2 reminder:mark,forward",
	"keep healthy reminder:mark,bounce",
	// The member crashes after a reminder's changes are saved, and before the scheduler has completed it.
	"keep crash reminder:mark,reply",
	// A request waits for the confirmation of a one-way message.
	"keep lost oneway:mark,reply request:mark,reply",
	// A handler continues after its reply, or panics after its neighbor's change was refused.
	"keep+dedupe down@2 key:reply,late,mark,reply",
	"keep+batch healthy oneway:mark,poison oneway:mark,save,mark,panic",
	// A stashed message is interrupted.
	"keep crash reminder:stash,mark,reply",
	"keep crash posted:stash,mark,reply",
	// A reply shares memory with the state, which the next step changes.
	"keep+batch+dedupe healthy key:mark,alias request:mark,reply",
	// The reply goes to a saved sender.
	"keep+dedupe healthy key:mark,park",
	// A parked message blocks only the later ones from its sender.
	"keep healthy posted:stubborn,mark,fail posted:mark,reply posted2:mark,reply",
	"keep healthy posted:late,mark,reply posted:mark,reply",
	// A step that is discarded or refused has answered another caller.
	"keep healthy request:mark,park posted:mark,fail",
	"keep healthy request:mark,park oneway:mark,poison",
	// A handler fails after it has replied.
	"keep healthy request:mark,reply,late,mark,fail",
	// A message is stashed when its activation stops.
	"keep+batch+pure takeover@1 request:mark,reply request:stash,mark,reply",
	// A discarded change doesn't interrupt another message's continuation.
	"keep healthy request:mark,late,mark,reply posted:mark,fail",
	// A request follows a posted message in a kind without batches.
	"keep takeover@1 posted:mark,late,mark,reply posted:reply request:mark,reply",
	// A failed save is not an attempt, and doesn't undo an earlier save.
	"keep down@1 posted:mark,reply",
	"keep+pure down@2 request:mark,save,mark,reply",
	// A save without a caller outlasts a fault, and a refusal loses only its own message.
	"keep down@1 oneway:mark,reply oneway:mark,reply",
	"keep+batch unconfirmed@1 request:mark,reply oneway:mark,reply",
	"keep+batch healthy oneway:mark,reply oneway:mark,poison oneway:mark,reply",
	// These depend on whether an answer is stored.
	"keep+dedupe+pure healthy key:reply",
	"keep+dedupe healthy key:notifytimeout,fail",
	"keep+dedupe healthy key:charge,reject",
	"keep+dedupe crash key:forward",
	"keep+dedupe crash key:goroutine",
	"keep+dedupe crash key:mark,late,mark,reply",
}
