package actor

import (
	"sync"
	"time"
)

// descendants are the running actors below a virtual actor, at any depth. The actor declines an eviction while they are working,
// because their work may need it, or one another, and the callers of a stopping actor would have to wait for all of that work.
type descendants struct {
	mu sync.Mutex
	// probed holds when each one was sent a probe that it has yet to answer, or the zero time. It answers between two messages.
	probed map[*cell]time.Time
}

// family returns the descendants to which a child of c belongs, or nil if neither c nor an ancestor is a virtual actor. Only c and
// its children may call it, and c must do so first.
func (c *cell) family() *descendants {
	for c.parent != nil && !c.isVirtual() {
		c = c.parent
	}
	if !c.isVirtual() {
		return nil
	}
	if c.extras.descendants == nil { // c is about to spawn its first child
		c.extras.descendants = &descendants{probed: make(map[*cell]time.Time)}
	}
	return c.extras.descendants
}

// add and remove do nothing if d is nil.
func (d *descendants) add(c *cell) {
	if d != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.probed[c] = time.Time{}
	}
}

func (d *descendants) remove(c *cell) {
	if d != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.probed, c)
	}
}

// descendantsAreWorking reports whether any descendant of c is handling a message or is about to. One that has spent finishTimeout
// on a message doesn't count, because a handler that runs until its Context is done would keep c active forever.
func (c *cell) descendantsAreWorking() bool {
	if c.extras == nil || c.extras.descendants == nil {
		return false
	}
	d := c.extras.descendants
	working, toProbe := d.survey()
	for _, descendant := range toProbe {
		descendant.postSystem(inTurn(func() { d.add(descendant) })) // which resets its time
	}
	return working
}

// survey reports whether a descendant is working. It also returns the busy ones that have no probe to answer, and counts them as probed.
func (d *descendants) survey() (working bool, toProbe []*cell) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	for c := range d.probed {
		if c.work.Load() != busy {
			continue
		}
		if d.probed[c].IsZero() {
			d.probed[c] = now
			toProbe = append(toProbe, c)
		}
		working = working || now.Sub(d.probed[c]) < finishTimeout
	}
	return working, toProbe
}
