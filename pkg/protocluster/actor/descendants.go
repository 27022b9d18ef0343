package actor

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// maxWaitForDescendants limits how long descendants postpone the evictions of one activation, in all. A child that
// polls, or whose handler runs until its Context is done, would otherwise keep the activation forever.
const maxWaitForDescendants = 5 * time.Minute

// descendants are the running actors below a virtual actor, at any depth. The actor declines an eviction while they are working,
// because their work may need it, or one another, and the callers of a stopping actor would have to wait for all of that work.
type descendants struct {
	waited time.Duration // for which they have postponed evictions; only the virtual actor uses it

	mu    sync.Mutex
	cells map[*cell]bool // true for those that have stashed messages
}

// virtualDescendants returns the descendants to which a child of c belongs, or nil if neither c nor an ancestor is a virtual actor.
// Only c and its children may call it, and c must do so first.
func (c *cell) virtualDescendants() *descendants {
	for c.parent != nil && !c.isVirtual() {
		c = c.parent
	}
	if !c.isVirtual() {
		return nil
	}
	if c.extras.descendants == nil { // c is about to spawn its first child
		c.extras.descendants = &descendants{cells: make(map[*cell]bool)}
	}
	return c.extras.descendants
}

// isDescendant reports whether an ancestor of c is a virtual actor.
func (c *cell) isDescendant() bool { return c.parent != nil && c.parent.virtualDescendants() != nil }

// add, remove and all do nothing if d is nil.
func (d *descendants) add(c *cell) {
	if d != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.cells[c] = false
	}
}

func (d *descendants) remove(c *cell) {
	if d != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.cells, c)
	}
}

func (d *descendants) all() []*cell {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Collect(maps.Keys(d.cells))
}

// noteStash tells the virtual actor above c, if there is one, whether c has stashed messages.
func (c *cell) noteStash(hasStash bool) {
	if !c.isDescendant() {
		return
	}
	d := c.parent.virtualDescendants()
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, isRunning := d.cells[c]; isRunning {
		d.cells[c] = hasStash
	}
}

func (d *descendants) hasStash(c *cell) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.cells[c]
}

// working reports whether any descendant has a message or a pending continuation.
func (d *descendants) working() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	for c := range d.cells {
		if c.busy() {
			return true
		}
	}
	return false
}

// waitsForDescendants reports whether c postpones its eviction by evictionPollInterval for the work of its descendants.
func (c *cell) waitsForDescendants() bool {
	if c.extras == nil || c.extras.descendants == nil {
		return false
	}
	d := c.extras.descendants
	if d.waited >= maxWaitForDescendants || !d.working() {
		return false
	}
	d.waited += evictionPollInterval
	return true
}
