// Package watch is the exercise Watch.
package watch

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Board keeps its state in a channel.
type Board struct {
	tell  func(watcher, target string)
	state chan state
}

type state struct {
	living  map[string]bool
	watches map[pair]bool // removed when either actor stops
	news    map[pair]bool // removed when the notification is read
}

type pair struct{ watcher, target string }

// New returns an empty Board.
func New(tell func(watcher, target string)) *Board {
	b := &Board{tell: tell, state: make(chan state, 1)}
	b.state <- state{map[string]bool{}, map[pair]bool{}, map[pair]bool{}}
	return b
}

func (b *Board) do(f func(s state)) {
	s := <-b.state
	defer func() { b.state <- s }()
	f(s)
}

// Spawned registers an actor.
func (b *Board) Spawned(id string) { b.do(func(s state) { s.living[id] = true }) }

// Handled scans all pairs when an actor stops.
func (b *Board) Handled(id string, message any) {
	if _, end := message.(*actor.Stopped); end {
		b.do(func(s state) {
			delete(s.living, id)
			for p := range s.news {
				if p.watcher == id {
					delete(s.news, p)
				}
			}
			for p := range s.watches {
				if p.watcher != id && p.target != id {
					continue
				}
				delete(s.watches, p)
				if p.watcher != id {
					s.news[p] = true
					b.tell(p.watcher, id)
				}
			}
		})
	}
}

// Watch adds a pair.
func (b *Board) Watch(watcher, target string) (err error) {
	b.do(func(s state) {
		p := pair{watcher, target}
		if !s.living[watcher] {
			err = actor.ErrStopped
		} else if s.living[target] {
			s.watches[p] = true
		} else if !s.news[p] {
			s.news[p] = true
			b.tell(watcher, target)
		}
	})
	return err
}

// Unwatch removes a pair and its pending notification.
func (b *Board) Unwatch(watcher, target string) {
	b.do(func(s state) {
		delete(s.watches, pair{watcher, target})
		delete(s.news, pair{watcher, target})
	})
}

// Wants consumes a pending notification, if there is one.
func (b *Board) Wants(watcher, target string) (wanted bool) {
	b.do(func(s state) {
		wanted = s.news[pair{watcher, target}]
		delete(s.news, pair{watcher, target})
	})
	return wanted
}
