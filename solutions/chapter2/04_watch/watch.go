// Package watch is the exercise Watch: notifying watchers exactly once when an actor stops.
package watch

import (
	"fmt"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Board tracks which actors watch which. Actors are identified by ID. A Board is safe for
// concurrent use.
type Board struct {
	tell func(watcher, target string)

	mu      sync.Mutex
	running map[string]*entry // keyed by ID; guarded by mu
}

// entry holds the watch state of a running actor.
type entry struct {
	watchers map[string]bool // the actors that watch this one
	watching map[string]bool // the actors that this one watches
	pending  map[string]bool // stopped actors whose notifications are queued but unread
}

// New returns an empty Board. The Board calls tell to queue a notification for watcher
// that target has stopped. The tell function does not block and does not call back
// into the Board.
func New(tell func(watcher, target string)) *Board {
	return &Board{tell: tell, running: map[string]*entry{}}
}

// Spawned records that an actor with the given ID now exists.
func (b *Board) Spawned(id string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.running[id] = &entry{watchers: map[string]bool{}, watching: map[string]bool{}, pending: map[string]bool{}}
}

// Handled records that an actor has handled a lifecycle message: *actor.Started,
// *actor.Restarting, *actor.Stopping or *actor.Stopped. After *actor.Stopped, the actor
// no longer exists, and Handled notifies its watchers.
func (b *Board) Handled(id string, message any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	a := b.running[id]
	if _, stopped := message.(*actor.Stopped); !stopped || a == nil {
		return
	}
	for target := range a.watching {
		delete(b.running[target].watchers, id)
	}
	delete(b.running, id)
	for watcher := range a.watchers {
		w := b.running[watcher]
		delete(w.watching, id)
		w.pending[id] = true
		b.tell(watcher, id)
	}
}

// Watch arranges for watcher to be notified when target stops, or immediately if
// there is no such actor. Watch is idempotent. If the watcher itself has stopped, it is
// not notified, and the error matches [actor.ErrStopped].
func (b *Board) Watch(watcher, target string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	w, a := b.running[watcher], b.running[target]
	switch {
	case w == nil:
		return fmt.Errorf("watch: %s: %w", watcher, actor.ErrStopped)
	case a != nil:
		a.watchers[watcher] = true
		w.watching[target] = true
	case !w.pending[target]:
		w.pending[target] = true
		b.tell(watcher, target)
	}
	return nil
}

// Unwatch cancels a Watch. The watcher then receives no notification about target,
// even if one is already queued.
func (b *Board) Unwatch(watcher, target string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if w := b.running[watcher]; w != nil {
		delete(w.watching, target)
		delete(w.pending, target)
	}
	if a := b.running[target]; a != nil {
		delete(a.watchers, watcher)
	}
}

// Wants reports whether a notification queued by tell should be delivered. It is called
// when the notification reaches the front of the watcher's mailbox, and returns true at
// most once for each stop.
func (b *Board) Wants(watcher, target string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	w := b.running[watcher]
	if w == nil || !w.pending[target] {
		return false
	}
	delete(w.pending, target)
	return true
}
