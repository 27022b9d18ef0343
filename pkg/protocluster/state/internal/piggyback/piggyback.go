// Package piggyback decides when a notification may carry a posted message, which spares its receiver a read of the inbox.
// An inbox is the stored messages for one receiver, and a notification is the network message that tells the receiver to read them.
//
// The message is stored as usual. Before the sender's transaction adds it, an inbox check ([Check]) finds that the
// receiver's inbox is empty, so nothing precedes the message. The check also notes the receiver's latest change. The
// receiver's [Guard] admits the message only if it has saved that change itself, and has seen no message since. In
// every other case the notification is an ordinary one.
//
// A change is identified by its random Writer. Its version would not do, because versions start again after pruning.
package piggyback

import (
	"slices"
	"sync/atomic"
)

// A Check is an inbox check: it asks a store whether the receiver of a change's only posted message has an empty inbox.
// A store may ignore it.
type Check struct {
	// Store is the kind's store. No other store may answer, since a type that wraps a store may alter or copy its messages.
	Store any
	// Writer is the answer: the Change.Writer of the receiver's latest change, read while its inbox was empty and before the
	// message was added. Otherwise it is zero. Only the attempt at the save that has applied the change may set it, since a retry
	// could find the inbox empty because the message has been consumed. It is atomic because an attempt can outlive its caller.
	Writer atomic.Uint64
}

// For returns c if store may answer it, and otherwise nil. c may be nil.
func (c *Check) For(store any) *Check {
	if c == nil || c.Store != store {
		return nil
	}
	return c
}

// A Guard belongs to one activation of a receiver. Its methods must not be called while a save is in progress. The zero
// Guard admits nothing.
type Guard struct {
	// writers identifies the last two changes that the activation has saved since it last saw a message. A message that was posted after
	// either of them cannot have been handled yet. There are two, because a change is often saved while a notification is on its way.
	writers [2]uint64
}

// Saved records a change that the activation has saved.
func (g *Guard) Saved(writer uint64) { g.writers = [2]uint64{writer, g.writers[0]} }

// Distrust makes g reject every message that has been posted so far. Call it whenever the store has returned a message.
func (g *Guard) Distrust() { *g = Guard{} }

// Admit reports whether the activation may take a message whose inbox check found the given writer. If so, the
// activation must take it, and g admits no other message until the next save.
func (g *Guard) Admit(writer uint64) bool {
	inboxWasEmpty := writer != 0
	if !inboxWasEmpty || !slices.Contains(g.writers[:], writer) {
		return false
	}
	g.Distrust()
	return true
}
