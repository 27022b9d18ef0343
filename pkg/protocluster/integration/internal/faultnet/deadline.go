package faultnet

import (
	"sync"
	"time"
)

// A deadline is a point in time that can be changed while goroutines wait for it. The
// zero value never expires.
type deadline struct {
	mu    sync.Mutex
	timer *time.Timer
	over  chan struct{} // closed on expiry
}

// set changes the deadline. The zero time means no deadline.
func (d *deadline) set(t time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.timer != nil && !d.timer.Stop() || d.isOver() {
		d.over = nil // the old channel is closed, or is about to be
	}
	d.timer = nil
	if t.IsZero() {
		return
	}
	over := d.channel()
	if wait := time.Until(t); wait > 0 {
		d.timer = time.AfterFunc(wait, func() { close(over) })
		return
	}
	close(over)
}

// expired returns a channel that is closed when the deadline passes. It reflects later
// calls to set that are made before then.
func (d *deadline) expired() <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.channel()
}

func (d *deadline) channel() chan struct{} {
	if d.over == nil {
		d.over = make(chan struct{})
	}
	return d.over
}

func (d *deadline) isOver() bool {
	select {
	case <-d.over:
		return d.over != nil
	default:
		return false
	}
}
