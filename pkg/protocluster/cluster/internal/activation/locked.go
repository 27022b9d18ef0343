package activation

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// An activation whose save is waiting for a locked row is not evicted. The next activation would need the same row, and the messages
// that have been accepted meanwhile would be lost. To bound their memory, a kind with a limit refuses new activations while it has
// as many that are waiting.

const (
	// minLocked keeps a few locked rows from closing a kind that has a small limit.
	minLocked = 64
	// unlockedAfter is how long the caller of a refused activation should wait before it retries.
	unlockedAfter = time.Second
)

// AwaitLock records that a save of a is waiting for a locked row, until EndLock is called, and takes back any eviction.
// It reports whether a keeps serving, which it doesn't if it is already stopping, or is ending for another reason.
func (a *Activation) AwaitLock() (serves bool) {
	t, k := a.table, a.kind
	t.mu.Lock()
	if k.locked == nil {
		k.locked = make(map[*Activation]bool)
	}
	k.locked[a] = true
	if !a.life.stopping {
		a.life.spare()
	}
	serves, refusal := !a.life.ending(), k.refuseForLocks()
	t.mu.Unlock()

	if refusal != nil && k.lockRefusals.Allow(time.Minute) {
		t.System.Logger().Warn("cluster: refusing new activations while rows stay locked", "error", refusal)
	}
	return serves
}

// EndLock records that the save of a has succeeded or given up.
func (a *Activation) EndLock() {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	delete(a.kind.locked, a)
}

// refuseForLocks returns an error if too many activations are waiting for locked rows. It requires Table.mu to be held.
func (k *Kind) refuseForLocks() error {
	if k.MaxActive <= 0 || len(k.locked) < max(k.MaxActive, minLocked) {
		return nil
	}
	why := fmt.Errorf("%w: %d grains of kind %q are waiting for locked rows on one member; end the transaction that holds the locks",
		actor.ErrOverloaded, len(k.locked), k.Name)
	return &actor.RejectedError{Reason: why, RetryAfter: unlockedAfter}
}
