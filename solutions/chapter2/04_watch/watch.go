// Package watch is exercise 2.4: notifying watchers exactly once when an actor stops.
package watch

import (
	//workshop:solution
	"fmt"
	"sync"

	//workshop:end
	//workshop:stub "github.com/protocluster/workshop/chapters/todo"
	//workshop:solution
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	//workshop:end
)

// Board tracks which actors watch which. Actors are identified by ID. A Board is safe for
// concurrent use.
type Board struct {
	tell func(watcher, target string)
	//workshop:solution

	mu      sync.Mutex
	running map[string]*entry // keyed by ID; guarded by mu
	//workshop:end
	//workshop:stub // Add your fields here.
}

//workshop:solution

// entry holds the watch state of a running actor.
type entry struct {
	watchers map[string]bool
	watching map[string]bool // the actors that this one watches
	pending  map[string]bool // stopped actors whose notifications are queued but unread
}

//workshop:end

// New returns an empty Board. The Board calls tell to queue a notification for watcher
// that target has stopped. The tell function does not block and does not call back
// into the Board.
func New(tell func(watcher, target string)) *Board {
	//workshop:solution
	return &Board{tell: tell, running: map[string]*entry{}}
	//workshop:end
	//workshop:stub return &Board{tell: tell}
}

// Spawned records that an actor with the given ID now exists.
func (b *Board) Spawned(id string) {
	//workshop:solution
	b.mu.Lock()
	defer b.mu.Unlock()
	b.running[id] = &entry{map[string]bool{}, map[string]bool{}, map[string]bool{}}
	//workshop:end
}

// Handled records that an actor has handled a lifecycle message: *actor.Started,
// *actor.Restarting, *actor.Stopping or *actor.Stopped. After *actor.Stopped, the actor
// no longer exists, and Handled notifies its watchers.
func (b *Board) Handled(id string, message any) {
	//workshop:solution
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
	//workshop:end
}

// Watch arranges for watcher to be notified when target stops, or immediately if
// there is no such actor. Watch is idempotent. If the watcher itself has stopped, it is
// not notified, and the error matches [actor.ErrStopped].
func (b *Board) Watch(watcher, target string) error {
	//workshop:solution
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
	//workshop:end
	//workshop:stub return todo.Error("2.4")
}

// Unwatch cancels a Watch. The watcher then receives no notification about target,
// even if one is already queued.
func (b *Board) Unwatch(watcher, target string) {
	//workshop:solution
	b.mu.Lock()
	defer b.mu.Unlock()
	if w := b.running[watcher]; w != nil {
		delete(w.watching, target)
		delete(w.pending, target)
	}
	if a := b.running[target]; a != nil {
		delete(a.watchers, watcher)
	}
	//workshop:end
}

// Wants reports whether a notification queued by tell should be delivered. It is called
// when the notification reaches the front of the watcher's mailbox, and returns true at
// most once for each stop.
func (b *Board) Wants(watcher, target string) bool {
	//workshop:solution
	b.mu.Lock()
	defer b.mu.Unlock()
	w := b.running[watcher]
	if w == nil || !w.pending[target] {
		return false
	}
	delete(w.pending, target)
	return true
	//workshop:end
	//workshop:stub return false
}
