package membership

import "sync"

// cond is a mutex with a change notification. Unlike with sync.Cond, a waiter can also
// select on a context or a timer.
type cond struct {
	sync.Mutex
	changed chan struct{} // closed and replaced by broadcast; guarded by the mutex
}

// broadcast wakes the goroutines that are waiting for a change. The mutex must be held.
func (c *cond) broadcast() {
	close(c.changed)
	c.changed = make(chan struct{})
}
