// Package watch is the exercise Watch.
package watch

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Board holds an immutable snapshot that is replaced on every update.
type Board struct {
	tell func(watcher, target string)
	now  atomic.Pointer[map[string]lists]
}

// lists is the immutable watch state of a running actor.
type lists struct {
	watches []string
	unread  []string // stopped actors whose notifications are queued
}

// New returns an empty Board.
func New(tell func(watcher, target string)) *Board {
	b := &Board{tell: tell}
	b.now.Store(&map[string]lists{})
	return b
}

// change applies f to a copy of the snapshot and installs the copy. It then notifies the
// watchers returned by f that target has stopped.
func (b *Board) change(target string, f func(living map[string]lists) (tell []string)) {
	for {
		old := b.now.Load()
		next := maps.Clone(*old)
		tell := f(next)
		if b.now.CompareAndSwap(old, &next) {
			for _, watcher := range tell {
				b.tell(watcher, target)
			}
			return
		}
	}
}

func with(list []string, id string) []string { return append(without(list, id), id) }

func without(list []string, id string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(other string) bool { return other == id })
}

// Spawned registers an actor.
func (b *Board) Spawned(id string) {
	b.change(id, func(living map[string]lists) []string { living[id] = lists{}; return nil })
}

// Handled notifies the watchers of an actor that has stopped.
func (b *Board) Handled(id string, message any) {
	if _, ok := message.(*actor.Stopped); !ok {
		return
	}
	b.change(id, func(living map[string]lists) (tell []string) {
		delete(living, id)
		for watcher, l := range living {
			if slices.Contains(l.watches, id) {
				living[watcher] = lists{without(l.watches, id), with(l.unread, id)}
				tell = append(tell, watcher)
			}
		}
		return tell
	})
}

// Watch records either a watch or a pending notification.
func (b *Board) Watch(watcher, target string) (err error) {
	b.change(target, func(living map[string]lists) []string {
		l, lives := living[watcher]
		if err = nil; !lives {
			err = actor.ErrStopped
			return nil
		}
		if _, lives := living[target]; lives {
			living[watcher] = lists{with(l.watches, target), l.unread}
			return nil
		}
		if slices.Contains(l.unread, target) {
			return nil
		}
		living[watcher] = lists{l.watches, with(l.unread, target)}
		return []string{watcher}
	})
	return err
}

// Unwatch removes both the watch and any pending notification.
func (b *Board) Unwatch(watcher, target string) {
	b.change(target, func(living map[string]lists) []string {
		if l, lives := living[watcher]; lives {
			living[watcher] = lists{without(l.watches, target), without(l.unread, target)}
		}
		return nil
	})
}

// Wants consumes a pending notification.
func (b *Board) Wants(watcher, target string) (wanted bool) {
	b.change(target, func(living map[string]lists) []string {
		l := living[watcher]
		if wanted = slices.Contains(l.unread, target); wanted {
			living[watcher] = lists{l.watches, without(l.unread, target)}
		}
		return nil
	})
	return wanted
}
