package activation

import "time"

// An activation whose save is waiting for a locked row is held: it is not evicted. The next activation would need the same row, and the
// messages that have been accepted meanwhile would be lost. To bound their memory, a kind with a limit holds only as many activations
// again. Further saves give up. Refusing new activations instead would shut out the grains that have no lock.

// minHeld is how many activations a kind with a smaller limit may hold.
const minHeld = 64

// AwaitLock is called when a save of a has found its row locked. It holds a until EndLock is called, and takes back any eviction.
// It doesn't if too many are held, or if a is ending: it is already stopping, or has another reason to.
func (a *Activation) AwaitLock() (held, ending bool) {
	t, k := a.table, a.kind
	t.mu.Lock()
	full := k.MaxActive > 0 && !k.held[a] && len(k.held) >= max(k.MaxActive, minHeld)
	if !full && !a.life.stopping {
		a.life.spare()
	}
	ending = a.life.ending()
	if held = !full && !ending; held {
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
	return held, ending
}

// EndLock records that the save of a has succeeded or given up.
func (a *Activation) EndLock() {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	delete(a.kind.held, a)
}
