package activation

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// An activation is pinned while it has an open stream. It is then no candidate for eviction, because its reader would only activate it
// again, and so evict another. To bound their memory, a kind has at most MaxActive pinned activations, besides as many others.

// connectAgainAfter is how long the caller of a refused stream should wait before it retries.
const connectAgainAfter = time.Second

// mayConnect reports whether a has room for a stream. It requires Table.mu to be held.
func (k *Kind) mayConnect(a *Activation) bool {
	return k.MaxActive <= 0 || len(k.pinned) < k.MaxActive || k.pinned[a] > 0
}

// AdmitStream returns the rejection for the caller of a streaming method if Connect would fail now.
func (a *Activation) AdmitStream() error {
	k := a.kind
	a.table.mu.Lock()
	ok := k.mayConnect(a)
	a.table.mu.Unlock()
	if ok {
		return nil
	}
	why := fmt.Errorf("%w: %d grains of kind %q have open streams on one member, which is the limit; add members, or raise "+
		"cluster.WithMaxActive or -max-active", actor.ErrOverloaded, k.MaxActive, k.Name)
	if k.refusals.Allow(time.Minute) {
		a.table.System.Logger().Warn("cluster: refusing streams past the limit on activations", "error", why)
	}
	return &actor.RejectedError{Reason: why, RetryAfter: connectAgainAfter}
}

// Connect counts a stream that has outlasted its method, if there is room. The caller must then call Disconnect once.
// Only the actor may call it.
func (a *Activation) Connect() (ok bool) {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	k := a.kind
	if !k.mayConnect(a) {
		return false
	}
	if k.pinned == nil {
		k.pinned = make(map[*Activation]int)
	}
	k.pinned[a]++
	k.removeCandidate(a)
	return true
}

// Disconnect records the end of a stream, which may outlast the activation.
func (a *Activation) Disconnect() {
	a.table.mu.Lock()
	k := a.kind
	if k.pinned[a]--; k.pinned[a] <= 0 {
		delete(k.pinned, a)
	}
	a.table.mu.Unlock()
	a.allowEviction()
}

// isExempt reports whether a must decline an eviction, because it is pinned or CancelEviction has taken the eviction back.
func (a *Activation) isExempt() bool {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	return a.kind.pinned[a] > 0 || a.life.mode == keepRunning
}
