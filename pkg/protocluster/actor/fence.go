package actor

import (
	"cmp"
	"fmt"
)

// A Token is a fencing token. It strictly increases from one activation of an identity to
// the next, whichever nodes they run on. A store that remembers the newest token for each
// key and rejects writes with an older one is safe from an activation that has been
// replaced but is still running. The zero Token means that there is no token and no such
// guarantee.
type Token struct {
	Epoch   uint64 // the epoch of the cluster view in which the actor started
	Counter uint64 // orders activations within an epoch
}

// Compare returns -1 if t is older than u, 0 if they are equal, and +1 if t is newer.
func (t Token) Compare(u Token) int {
	return cmp.Or(cmp.Compare(t.Epoch, u.Epoch), cmp.Compare(t.Counter, u.Counter))
}

// String returns the token in the form "epoch.counter".
func (t Token) String() string { return fmt.Sprintf("%d.%d", t.Epoch, t.Counter) }

// WithFence sets the fencing token that [Context.Fence] returns. The default is the zero
// [Token].
func WithFence(t Token) PropsOption { return func(p *Props) { p.fence = t } }

// Fence returns the actor's fencing token, which should accompany every write to external
// storage. A restart does not change it.
func (c Context) Fence() Token { return c.cell.props.fence }
