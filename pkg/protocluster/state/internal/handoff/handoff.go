// Package handoff decides when a nudge may carry a posted message, which spares its receiver a read of the inbox.
//
// The message is stored as usual. Before the sender's transaction adds it, a [Probe] finds that the receiver's inbox is
// empty, so nothing precedes the message. The probe also notes the receiver's version. The receiver's [Guard] admits
// the message only if that version proves that no activation has seen it yet. In every other case the nudge is
// an ordinary one, as it is for a release that doesn't know about handoffs.
package handoff

import (
	"context"
	"sync/atomic"
)

// A Probe asks a store about the receiver of a message that a change posts. A store may ignore it. It is safe for
// concurrent use, since an attempt to save can outlive its caller.
type Probe struct {
	MessageID string

	next atomic.Uint64 // the receiver's version plus one; zero until Empty is called
}

// Empty records that the receiver had no messages at all, and the given version, at one moment before the message was added.
// Only the attempt that has applied the change may call it, since a repeat may look after the message has been consumed.
func (p *Probe) Empty(version uint64) { p.next.Store(version + 1) }

// Version returns the argument of Empty, and whether it has been called. A nil Probe has none.
func (p *Probe) Version() (version uint64, ok bool) {
	if p == nil || p.next.Load() == 0 {
		return 0, false
	}
	return p.next.Load() - 1, true
}

type key struct{}

// With returns a context that carries p to a store's Save.
func With(ctx context.Context, p *Probe) context.Context { return context.WithValue(ctx, key{}, p) }

// From returns the probe of ctx, or nil.
func From(ctx context.Context) *Probe {
	p, _ := ctx.Value(key{}).(*Probe)
	return p
}

// A Guard belongs to one activation of a receiver. The argument current of its methods is the version that the activation
// has last loaded or saved. No save may be in progress.
type Guard struct {
	// Invariant: the activation has saved this version and all later ones itself, and has taken no message since
	// before it did. A message that was posted after that is therefore new to it, and to every earlier activation.
	quietFrom uint64
}

// Distrust makes g reject every message that has been posted so far. Call it when the state has been loaded, and when the
// inbox has returned messages.
func (g *Guard) Distrust(current uint64) { g.quietFrom = current + 1 }

// Admit reports whether the activation may take a message whose probe found the given version. If so, it must.
func (g *Guard) Admit(probed, current uint64) bool {
	if probed < g.quietFrom || probed > current {
		return false
	}
	g.Distrust(current)
	return true
}
