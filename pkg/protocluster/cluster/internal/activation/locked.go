package activation

import "time"

// An activation whose save is waiting for a locked row is held: it is not evicted. The next activation would need the same row, and the
// messages that have been accepted meanwhile would be lost. To bound their memory, a kind with a limit holds only as many activations
// again. Further saves give up. Refusing new activations instead would shut out the grains that have no lock.

// minHeld is how many activations a kind with a smaller limit may hold.
const minHeld = 64

// AwaitLock is called when a save of a has found its row locked. It holds a until EndLock is called, and takes back any eviction.
// It doesn't if the kind has no room for that, or if a is already stopping, or is ending for another reason.
func (a *Activation) AwaitLock() (held, room bool) {
	t, k := a.table, a.kind
	t.mu.Lock()
	full := k.MaxActive > 0 && !k.held[a] && len(k.held) >= max(k.MaxActive, minHeld)
	if !full && !a.life.stopping {
		a.life.spare()
	}
	if held = !full && !a.life.ending(); held {
		if k.held == nil {
			k.held = make(map[*Activation]bool)
		}
		k.held[a] = true
	}
	t.mu.Unlock()

	if full && k.overflows.Allow(time.Minute) {
		t.System.Logger().Warn("cluster: too many grains are waiting for locked rows, so further saves may be lost; "+
			"end the transaction that holds the locks", "kind", k.Name)
	}
	return held, !full
}

// EndLock records that the save of a has succeeded or given up.
func (a *Activation) EndLock() {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	delete(a.kind.held, a)
}
