package activation

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// An activation is connected while it has an open stream. It then stays out of the heap, so it is neither idle nor evicted:
// its reader would only activate it again, and so evict another. To bound their memory, a kind has at most MaxActive connected
// activations.

// connectAgainAfter is how long the caller of a refused stream should wait before it retries.
const connectAgainAfter = time.Second

// room returns how many activations a kind with a limit may have besides the connected ones. They always get a tenth of
// the limit, so that streams cannot keep other calls out. It requires Table.mu to be held.
func (k *Kind) room() int { return max(k.MaxActive-len(k.connected), k.MaxActive/10, 1) }

// Connect counts a new stream, or returns the rejection for its caller. Unless it fails, the caller must call
// Disconnect once. Only the actor may call it.
func (a *Activation) Connect() error {
	if a.addStream() {
		return nil
	}
	k := a.kind
	why := fmt.Errorf("%w: %d grains of kind %q have open streams on one member, which is the limit; add members, or raise "+
		"cluster.WithMaxActive or -max-active", actor.ErrOverloaded, k.MaxActive, k.Name)
	if k.refusals.Allow(time.Minute) {
		a.table.System.Logger().Warn("cluster: refusing streams past the limit on activations", "error", why)
	}
	return &actor.RejectedError{Reason: why, RetryAfter: connectAgainAfter}
}

func (a *Activation) addStream() (ok bool) {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	k := a.kind
	if full := k.MaxActive > 0 && len(k.connected) >= k.MaxActive; full && k.connected[a] == 0 {
		return false
	}
	if k.connected == nil {
		k.connected = make(map[*Activation]int)
	}
	k.connected[a]++
	k.drop(a)
	return true
}

// Disconnect records the end of a stream, which may outlast the activation.
func (a *Activation) Disconnect() {
	a.table.mu.Lock()
	k := a.kind
	if k.connected[a]--; k.connected[a] <= 0 {
		delete(k.connected, a)
	}
	a.table.mu.Unlock()
	a.settle()
}

func (a *Activation) isConnected() bool {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	return a.kind.connected[a] > 0
}
