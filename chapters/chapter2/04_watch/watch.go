// Package watch is the exercise Watch: notifying watchers exactly once when an actor stops.
package watch

import (
	"github.com/protocluster/workshop/chapters/todo"
)

// Board tracks which actors watch which. Actors are identified by ID. A Board is safe for
// concurrent use.
type Board struct {
	tell func(watcher, target string)
	// Add your fields here.
}

// New returns an empty Board. The Board calls tell to queue a notification for watcher
// that target has stopped. The tell function does not block and does not call back
// into the Board.
func New(tell func(watcher, target string)) *Board {
	// Add your code here.
	return &Board{tell: tell}
}

// Spawned records that an actor with the given ID now exists.
func (b *Board) Spawned(id string) {
	// Add your code here.
}

// Handled records that an actor has handled a lifecycle message: *actor.Started,
// *actor.Restarting, *actor.Stopping or *actor.Stopped. After *actor.Stopped, the actor
// no longer exists, and Handled notifies its watchers.
func (b *Board) Handled(id string, message any) {
	// Add your code here.
}

// Watch arranges for watcher to be notified when target stops, or immediately if
// there is no such actor. Watch is idempotent. If the watcher itself has stopped, it is
// not notified, and the error matches [actor.ErrStopped].
func (b *Board) Watch(watcher, target string) error {
	return todo.Error("2.4")
}

// Unwatch cancels a Watch. The watcher then receives no notification about target,
// even if one is already queued.
func (b *Board) Unwatch(watcher, target string) {
	// Add your code here.
}

// Wants reports whether a notification queued by tell should be delivered. It is called
// when the notification reaches the front of the watcher's mailbox, and returns true at
// most once for each stop.
func (b *Board) Wants(watcher, target string) bool {
	// Add your code here.
	return false
}
