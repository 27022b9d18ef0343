// Package watch is the exercise Watch.
package watch

import (
	"errors"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

type set map[string]struct{}

// Board holds each actor's watchers and pending notifications.
type Board struct {
	tell     func(watcher, target string)
	lock     sync.Mutex
	watchers map[string]set // keyed by running actor
	news     map[string]set // keyed by running actor
}

// New returns an empty Board.
func New(tell func(watcher, target string)) *Board {
	return &Board{tell: tell, watchers: make(map[string]set), news: make(map[string]set)}
}

// Spawned registers an actor.
func (b *Board) Spawned(id string) {
	b.lock.Lock()
	b.watchers[id], b.news[id] = set{}, set{}
	b.lock.Unlock()
}

func (b *Board) send(watcher, target string) {
	news, lives := b.news[watcher]
	if _, sent := news[target]; lives && !sent {
		news[target] = struct{}{}
		b.tell(watcher, target)
	}
}

// Handled notifies the watchers of an actor that has stopped.
func (b *Board) Handled(id string, message any) {
	switch message.(type) {
	case *actor.Stopped:
		b.lock.Lock()
		defer b.lock.Unlock()
		watchers := b.watchers[id]
		delete(b.watchers, id)
		delete(b.news, id)
		for _, others := range b.watchers {
			delete(others, id)
		}
		for watcher := range watchers {
			b.send(watcher, id)
		}
	default:
	}
}

// Watch registers the watcher, or notifies it immediately.
func (b *Board) Watch(watcher, target string) error {
	b.lock.Lock()
	defer b.lock.Unlock()
	if _, ok := b.watchers[watcher]; !ok {
		return errors.Join(errors.New("watcher has stopped"), actor.ErrStopped)
	}
	if watchers, ok := b.watchers[target]; ok {
		watchers[watcher] = struct{}{}
	} else {
		b.send(watcher, target)
	}
	return nil
}

// Unwatch removes the watcher and cancels any pending notification.
func (b *Board) Unwatch(watcher, target string) {
	b.lock.Lock()
	defer b.lock.Unlock()
	delete(b.watchers[target], watcher)
	delete(b.news[watcher], target)
}

// Wants reports whether the notification is still pending.
func (b *Board) Wants(watcher, target string) bool {
	b.lock.Lock()
	defer b.lock.Unlock()
	_, wanted := b.news[watcher][target]
	delete(b.news[watcher], target)
	return wanted
}
